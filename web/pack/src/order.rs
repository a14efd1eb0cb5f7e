//! Sorts the functions of a module by name, so that it compresses better.
//!
//! wasm-bindgen sorts them by size. By name, the copies of a generic function follow each other, and most calls
//! go to a function with a similar number.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::error::Error;

use wasm_encoder::reencode::{self, Reencode};
use wasm_encoder::{CodeSection, FunctionSection, Module};
use wasmparser::{
    CodeSectionReader, CustomSectionReader, FunctionSectionReader, KnownCustom, Name, Parser, Payload,
    TypeRef,
};

type Reencoded<T> = Result<T, reencode::Error<Infallible>>;

/// Returns the module with sorted functions, and without custom sections such as their names.
pub fn sorted(module: &[u8]) -> Result<Vec<u8>, Box<dyn Error>> {
    let mut sorted = Module::new();
    Order::of(module)?.parse_core_module(&mut sorted, Parser::new(0), module)?;
    Ok(sorted.finish())
}

/// The new order of a module's own functions. Imported functions keep their numbers, which come first.
struct Order {
    /// The old positions among the own functions, in the new order.
    positions: Vec<usize>,
    /// The new number for each old one.
    numbers: BTreeMap<u32, u32>,
}

impl Order {
    fn of(module: &[u8]) -> Result<Self, Box<dyn Error>> {
        let mut imported = 0;
        let mut own = 0;
        let mut names = BTreeMap::new();
        for payload in Parser::new(0).parse_all(module) {
            match payload? {
                Payload::ImportSection(imports) => {
                    for import in imports.into_imports() {
                        imported += u32::from(matches!(import?.ty, TypeRef::Func(_)));
                    }
                }
                Payload::FunctionSection(functions) => own = functions.count(),
                Payload::CustomSection(section) => names.append(&mut function_names(&section)?),
                _ => {}
            }
        }

        let mut old: Vec<u32> = (imported..imported + own).collect();
        old.sort_by_key(|number| names.get(number));

        Ok(Self {
            positions: old.iter().map(|number| (number - imported) as usize).collect(),
            numbers: old.into_iter().zip(imported..).collect(),
        })
    }
}

/// Returns the names without the hash at their end. So the copies of a generic function have equal names, and
/// stay sorted by size.
fn function_names<'m>(section: &CustomSectionReader<'m>) -> wasmparser::Result<BTreeMap<u32, &'m str>> {
    let mut names = BTreeMap::new();
    let KnownCustom::Name(parts) = section.as_known() else {
        return Ok(names);
    };

    for part in parts {
        if let Name::Function(functions) = part? {
            for function in functions {
                let function = function?;
                let name = function
                    .name
                    .rsplit_once("::h")
                    .map_or(function.name, |(name, _)| name);
                names.insert(function.index, name);
            }
        }
    }
    Ok(names)
}

impl Reencode for Order {
    type Error = Infallible;

    fn function_index(&mut self, old: u32) -> Reencoded<u32> {
        Ok(self.numbers.get(&old).copied().unwrap_or(old))
    }

    fn parse_function_section(
        &mut self,
        new: &mut FunctionSection,
        old: FunctionSectionReader<'_>,
    ) -> Reencoded<()> {
        let types = old.into_iter().collect::<Result<Vec<_>, _>>()?;
        for &position in &self.positions {
            new.function(types[position]);
        }
        Ok(())
    }

    fn parse_code_section(&mut self, new: &mut CodeSection, old: CodeSectionReader<'_>) -> Reencoded<()> {
        let bodies = old.into_iter().collect::<Result<Vec<_>, _>>()?;
        for position in self.positions.clone() {
            self.parse_function_body(new, bodies[position].clone())?;
        }
        Ok(())
    }

    fn parse_custom_section(&mut self, _: &mut Module, _: CustomSectionReader<'_>) -> Reencoded<()> {
        Ok(())
    }
}

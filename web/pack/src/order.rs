//! Sorts the functions of a module by name, and merges equal ones, so that it compresses better.
//!
//! wasm-bindgen sorts them by size. Sorted by name, the instances of a generic function follow each
//! other, and most calls go to a function with a similar index.
//!
//! The compiler leaves equal instances for types of the same layout. After merging, their slots in
//! the function table stay distinct, so pointers to them still differ.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::error::Error;

use wasm_encoder::reencode::{self, Reencode};
use wasm_encoder::{CodeSection, FunctionSection, Module};
use wasmparser::{
    CodeSectionReader, CustomSectionReader, FunctionBody, FunctionSectionReader, KnownCustom, Name, Operator,
    OperatorsReader, Parser, Payload, TypeRef,
};

/// Instances of a function are ordered like the functions that they call. Each round of sorting
/// settles one level of calls.
const SORT_ROUNDS: usize = 6;
/// A shorter function is sorted by its instructions instead of its name, because many functions
/// with other names look the same.
const MIN_INSTRUCTIONS_TO_SORT_BY_NAME: usize = 16;

type Reencoded<T> = Result<T, reencode::Error<Infallible>>;

/// Returns the module with its functions merged and sorted. Drops custom sections, e.g. the names.
pub fn sort_and_merge_functions(module: &[u8]) -> Result<Vec<u8>, Box<dyn Error>> {
    let mut order = FunctionOrder::from_module(module)?;
    let mut new_module = Module::new();
    order.parse_core_module(&mut new_module, Parser::new(0), module)?;
    Ok(new_module.finish())
}

/// The new order of the functions that a module defines. Imported functions come first in the index
/// space, and keep their indices.
struct FunctionOrder {
    /// The old positions in the code section, in the new order.
    old_positions: Vec<usize>,
    /// The new function index for each old one.
    new_indices: BTreeMap<u32, u32>,
}

impl FunctionOrder {
    fn from_module(module: &[u8]) -> Result<Self, Box<dyn Error>> {
        let ModuleFunctions {
            import_count,
            mut functions,
            names,
        } = ModuleFunctions::parse(module)?;
        let merges = merge_equal_functions(&mut functions);

        // Sort repeatedly, because a sort key contains the callees' indices from the round before.
        let mut old_indices: Vec<u32> = functions.keys().copied().collect();
        let mut new_indices: BTreeMap<u32, u32> = BTreeMap::new();
        for _ in 0..SORT_ROUNDS {
            old_indices.sort_by_cached_key(|index| {
                let function = &functions[index];
                let is_sorted_by_name = function.opcodes.len() >= MIN_INSTRUCTIONS_TO_SORT_BY_NAME;
                let name = if is_sorted_by_name { names.get(index) } else { None };
                let callees = function
                    .callees
                    .iter()
                    .map(|callee| new_indices.get(callee).copied());
                (
                    name,
                    &function.opcodes,
                    &function.code,
                    callees.collect::<Vec<_>>(),
                )
            });
            new_indices = old_indices.iter().copied().zip(import_count..).collect();
        }

        // A duplicate gets the index of its original. Go backwards, because that original may have
        // been merged later.
        for (duplicate, original) in merges.into_iter().rev() {
            new_indices.insert(duplicate, new_indices[&original]);
        }

        let old_positions = old_indices
            .iter()
            .map(|index| (index - import_count) as usize)
            .collect();
        Ok(Self {
            old_positions,
            new_indices,
        })
    }
}

/// The functions that a module defines, and their names. The keys are function indices.
struct ModuleFunctions<'m> {
    /// Number of imported functions, and so the index of the first defined function.
    import_count: u32,
    functions: BTreeMap<u32, Function>,
    names: BTreeMap<u32, &'m str>,
}

impl<'m> ModuleFunctions<'m> {
    fn parse(module: &'m [u8]) -> wasmparser::Result<Self> {
        let mut import_count = 0;
        let mut type_indices = Vec::new();
        let mut functions = Vec::new();
        let mut names = BTreeMap::new();
        for payload in Parser::new(0).parse_all(module) {
            match payload? {
                Payload::ImportSection(imports) => {
                    for import in imports.into_imports() {
                        if matches!(import?.ty, TypeRef::Func(_)) {
                            import_count += 1;
                        }
                    }
                }
                Payload::FunctionSection(section) => {
                    type_indices = section.into_iter().collect::<Result<_, _>>()?;
                }
                Payload::CodeSectionEntry(body) => {
                    // The bodies are in the order of the function section.
                    let type_index = type_indices[functions.len()];
                    functions.push(Function::parse(type_index, &body)?);
                }
                Payload::CustomSection(section) => names.append(&mut parse_function_names(&section)?),
                _ => {}
            }
        }

        Ok(Self {
            import_count,
            functions: (import_count..).zip(functions).collect(),
            names,
        })
    }
}

/// Everything that determines a function's behaviour. Equal values can be merged.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Function {
    type_index: u32,
    /// The first byte of each instruction.
    opcodes: Vec<u8>,
    /// The bytes of its locals, and of its instructions other than calls.
    code: Vec<u8>,
    /// The function index of each call.
    callees: Vec<u32>,
}

impl Function {
    /// Decodes a function body, and separates its calls from its other instructions.
    fn parse(type_index: u32, body: &FunctionBody<'_>) -> wasmparser::Result<Self> {
        let bytes = body.as_bytes();
        let offset_of =
            |reader: &OperatorsReader<'_>| bytes.len() - reader.get_binary_reader().bytes_remaining();

        // The reader starts after the declarations of the locals.
        let mut reader = body.get_operators_reader()?;
        let locals = &bytes[..offset_of(&reader)];
        let mut function = Self {
            type_index,
            opcodes: Vec::new(),
            code: locals.to_vec(),
            callees: Vec::new(),
        };

        while !reader.eof() {
            let start = offset_of(&reader);
            function.opcodes.push(bytes[start]);
            match reader.read()? {
                Operator::Call { function_index } => function.callees.push(function_index),
                _ => function.code.extend(&bytes[start..offset_of(&reader)]),
            }
        }
        Ok(function)
    }
}

/// Removes each function that equals an earlier one, and redirects the calls to it. Returns the
/// index pairs `(duplicate, original)` in the order of merging.
fn merge_equal_functions(functions: &mut BTreeMap<u32, Function>) -> Vec<(u32, u32)> {
    let mut merges = Vec::new();

    // Redirecting calls can make the callers equal, so repeat until nothing changes.
    loop {
        let original_by_duplicate = find_duplicates(functions);
        if original_by_duplicate.is_empty() {
            return merges;
        }

        functions.retain(|index, _| !original_by_duplicate.contains_key(index));
        for callee in functions.values_mut().flat_map(|function| &mut function.callees) {
            if let Some(&original) = original_by_duplicate.get(callee) {
                *callee = original;
            }
        }
        merges.extend(original_by_duplicate);
    }
}

/// Maps the index of each duplicate function to the index of the first function that equals it.
fn find_duplicates(functions: &BTreeMap<u32, Function>) -> BTreeMap<u32, u32> {
    let mut first_index_by_function = BTreeMap::new();
    let mut original_by_duplicate = BTreeMap::new();
    for (&index, function) in functions {
        let first_index = *first_index_by_function.entry(function).or_insert(index);
        if first_index != index {
            original_by_duplicate.insert(index, first_index);
        }
    }
    original_by_duplicate
}

/// Returns the function names in a name section by index. Other custom sections give an empty map.
fn parse_function_names<'m>(section: &CustomSectionReader<'m>) -> wasmparser::Result<BTreeMap<u32, &'m str>> {
    let mut names = BTreeMap::new();
    let KnownCustom::Name(subsections) = section.as_known() else {
        return Ok(names);
    };

    for subsection in subsections {
        if let Name::Function(functions) = subsection? {
            for function in functions {
                let function = function?;
                names.insert(function.index, strip_symbol_hash(function.name));
            }
        }
    }
    Ok(names)
}

/// Turns e.g. `core::fmt::write::h1a2b3c` into `core::fmt::write`, so that all instances of a
/// generic function have the same name.
fn strip_symbol_hash(symbol: &str) -> &str {
    symbol.rsplit_once("::h").map_or(symbol, |(name, _)| name)
}

impl Reencode for FunctionOrder {
    type Error = Infallible;

    /// Maps an old function index to the new one. Imported functions keep theirs.
    fn function_index(&mut self, old_index: u32) -> Reencoded<u32> {
        Ok(self.new_indices.get(&old_index).copied().unwrap_or(old_index))
    }

    /// Writes the types of the functions in the new order.
    fn parse_function_section(
        &mut self,
        new_section: &mut FunctionSection,
        old_section: FunctionSectionReader<'_>,
    ) -> Reencoded<()> {
        let type_indices = old_section.into_iter().collect::<Result<Vec<_>, _>>()?;
        for &position in &self.old_positions {
            new_section.function(type_indices[position]);
        }
        Ok(())
    }

    /// Writes the bodies of the functions in the new order.
    fn parse_code_section(
        &mut self,
        new_section: &mut CodeSection,
        old_section: CodeSectionReader<'_>,
    ) -> Reencoded<()> {
        let bodies = old_section.into_iter().collect::<Result<Vec<_>, _>>()?;
        for position in self.old_positions.clone() {
            self.parse_function_body(new_section, bodies[position].clone())?;
        }
        Ok(())
    }

    /// Drops all custom sections.
    fn parse_custom_section(&mut self, _: &mut Module, _: CustomSectionReader<'_>) -> Reencoded<()> {
        Ok(())
    }
}

//! Export and import of a simulated disk, for saves.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::file::SimulatedFile;
use super::pages::Pages;
use super::{DirectoryOp, FileNumber, LONGEST_FILE, OpNumber, SimulatedDisk, UnsyncedOp, name};
use crate::storage::simulated::FileOp;

/// The complete state of a [`SimulatedDisk`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(
    feature = "simulation",
    derive(serde::Serialize, serde::Deserialize),
    serde(default, deny_unknown_fields)
)]
pub struct DiskImage {
    /// Every file that has a name, or would have one after a power failure. Sorted by number.
    pub files: Vec<FileImage>,
    /// The changes to the directory since its last sync, in order.
    pub directory: Vec<DirectoryOp>,
    /// Number of the last created file, or 0.
    pub last_file: FileNumber,
    /// Number of the last change, or 0.
    pub last_op: OpNumber,
    /// Limit for the total length of all files. See [`SimulatedDisk::capacity`].
    pub capacity: Option<u64>,
    /// True if new syncs fail. See [`SimulatedDisk::syncs_fail`].
    pub syncs_fail: bool,
}

/// The bytes of a file. Clones share them, and a text format gets them in Base64.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(
    feature = "simulation",
    derive(serde::Serialize, serde::Deserialize),
    serde(transparent)
)]
pub struct FileContent(#[cfg_attr(feature = "simulation", serde(with = "super::base64"))] pub Bytes);

/// One file of a [`DiskImage`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(
    feature = "simulation",
    derive(serde::Serialize, serde::Deserialize),
    serde(default, deny_unknown_fields)
)]
pub struct FileImage {
    /// Number of the file.
    pub number: FileNumber,
    /// Name after a power failure that loses everything unsynced, or `None` if the file would be
    /// gone.
    pub durable_name: Option<String>,
    /// Content after such a power failure.
    #[cfg_attr(feature = "simulation", serde(with = "super::base64"))]
    pub durable: Pages,
    /// The changes since, in order.
    pub unsynced: Vec<UnsyncedOp>,
}

/// Reason why a [`DiskImage`] is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ImageError {
    /// A file name is invalid.
    #[error("{name:?} is not a valid file name")]
    Name {
        /// The name.
        name: String,
    },
    /// Two files have the same number, or a number is above `last_file`.
    #[error("file number {} is used twice, or is above `last_file`", number.number())]
    FileNumber {
        /// The number.
        number: FileNumber,
    },
    /// Two files have the same name.
    #[error("two files have the name {name:?}")]
    NameTwice {
        /// The name.
        name: String,
    },
    /// A change to the directory is impossible, for example the removal of a missing file.
    #[error("impossible change to the directory: {op:?}")]
    Directory {
        /// The change.
        op: DirectoryOp,
    },
    /// The changes of a file are not in ascending order, or a number is above `last_op`.
    #[error("change {} of file {} is out of order, or above `last_op`", op.number(), file.number())]
    Order {
        /// Number of the file.
        file: FileNumber,
        /// Number of the change.
        op: OpNumber,
    },
    /// A file is longer than [`LONGEST_FILE`], or its changes would make it so.
    #[error("file {} is longer than {LONGEST_FILE} bytes", file.number())]
    TooLong {
        /// Number of the file.
        file: FileNumber,
    },
}

impl SimulatedDisk {
    /// Exports the disk. The journal is not included.
    pub fn image(&self) -> DiskImage {
        let names: BTreeMap<_, _> = self
            .durable_names
            .iter()
            .map(|(name, number)| (*number, name))
            .collect();
        let file_image = |(number, file): (&FileNumber, &SimulatedFile)| FileImage {
            number: *number,
            durable_name: names.get(number).map(|name| (*name).clone()),
            durable: file.durable().clone(),
            unsynced: file.unsynced().to_vec(),
        };
        DiskImage {
            files: self.files.iter().map(file_image).collect(),
            directory: self.unsynced_directory_ops.clone(),
            last_file: self.last_file,
            last_op: self.last_op,
            capacity: self.capacity,
            syncs_fail: self.syncs_fail,
        }
    }

    /// Imports a disk. The image is checked, because a person may have edited it.
    pub fn restore(image: DiskImage) -> Result<Self, ImageError> {
        let mut disk = Self {
            last_file: image.last_file,
            last_op: image.last_op,
            capacity: image.capacity,
            syncs_fail: image.syncs_fail,
            ..Self::new()
        };
        for file in image.files {
            disk.restore_file(file)?;
        }
        disk.restore_directory(image.directory)?;
        Ok(disk)
    }

    /// Checks one file of an image, and adds it to the disk under its durable name, if it has one.
    fn restore_file(&mut self, image: FileImage) -> Result<(), ImageError> {
        let number = image.number;
        if number > self.last_file || self.files.contains_key(&number) {
            return Err(ImageError::FileNumber { number });
        }
        check_op_order_and_file_length(&image, self.last_op)?;
        if let Some(name) = image.durable_name {
            check_name(&name)?;
            if self.durable_names.contains_key(&name) {
                return Err(ImageError::NameTwice { name });
            }
            self.durable_names.insert(name, number);
        }
        self.files
            .insert(number, SimulatedFile::new(image.durable, image.unsynced));
        Ok(())
    }

    /// Checks and replays the unsynced changes to the directory. All files must be restored first.
    fn restore_directory(&mut self, directory: Vec<DirectoryOp>) -> Result<(), ImageError> {
        self.visible_names.clone_from(&self.durable_names);
        let mut ever_named: BTreeSet<_> = self.durable_names.values().copied().collect();
        for op in &directory {
            self.check_directory_op(op, &ever_named)?;
            if let DirectoryOp::Create { file, .. } = op {
                ever_named.insert(*file);
            }
            op.apply(&mut self.visible_names);
        }
        self.unsynced_directory_ops = directory;

        // The disk keeps only files that have a name, or can have one after a power failure.
        match self.files.keys().find(|number| !ever_named.contains(number)) {
            Some(&number) => Err(ImageError::FileNumber { number }),
            None => Ok(()),
        }
    }

    /// Checks that a change to the directory is possible now. `ever_named` holds the files that have had a
    /// name so far.
    fn check_directory_op(
        &self,
        op: &DirectoryOp,
        ever_named: &BTreeSet<FileNumber>,
    ) -> Result<(), ImageError> {
        let is_possible = match op {
            DirectoryOp::Create { name, file } => {
                check_name(name)?;
                // The name must be free. The file must be in the image, and can be created only once.
                !self.visible_names.contains_key(name)
                    && self.files.contains_key(file)
                    && !ever_named.contains(file)
            }
            DirectoryOp::Rename { from, to } => {
                check_name(to)?;
                self.visible_names.contains_key(from)
            }
            DirectoryOp::Remove { name } => self.visible_names.contains_key(name),
        };
        if !is_possible {
            return Err(ImageError::Directory { op: op.clone() });
        }
        Ok(())
    }
}

fn check_name(name: &str) -> Result<(), ImageError> {
    if name::is_valid(name) {
        Ok(())
    } else {
        Err(ImageError::Name {
            name: name.to_owned(),
        })
    }
}

/// Checks the order of a file's changes, and the length that they lead to.
fn check_op_order_and_file_length(image: &FileImage, last_op: OpNumber) -> Result<(), ImageError> {
    let file = image.number;
    let mut previous = OpNumber::default();
    for unsynced in &image.unsynced {
        if unsynced.number <= previous || unsynced.number > last_op {
            return Err(ImageError::Order {
                file,
                op: unsynced.number,
            });
        }
        previous = unsynced.number;
    }

    // Neither the durable content nor any change may reach past the limit.
    let end_offset = |op: &FileOp| match op {
        FileOp::Write { offset, bytes } => offset.saturating_add(bytes.len() as u64),
        FileOp::SetLen(len) => *len,
    };
    let ends = image
        .unsynced
        .iter()
        .map(|unsynced| end_offset(&unsynced.op))
        .chain([image.durable.len() as u64]);
    if ends.max() > Some(LONGEST_FILE) {
        return Err(ImageError::TooLong { file });
    }
    Ok(())
}

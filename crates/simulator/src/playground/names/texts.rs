//! Puts custom server names into texts that are written with the usual ones, such as `S1`.

use raft_consensus::types::NodeId;

use super::ServerNames;
use crate::check::Property;
use crate::playground::CommandError;

impl ServerNames {
    /// Returns the detail of a violation with custom names. Saves contain details, so the checks write them with
    /// the usual names.
    #[doc(hidden)]
    pub fn format_violation_detail(&self, property: Property, detail: &str) -> String {
        // A detail about servers begins with one. The others quote a user's commands, states or files.
        let Some((subject, rest)) = detail.split_once(' ').filter(|(word, _)| is_server(word)) else {
            return detail.to_owned();
        };

        // These details go on to quote a client's request and its answer, or a line of a program.
        let quotes_user = matches!(property, Property::ClientsSeeOneLog | Property::ProgramAnswers);
        if quotes_user {
            return format!("{} {rest}", self.replace_usual_names(subject));
        }
        self.replace_usual_names(detail)
    }

    /// Returns the reason why a command was refused, with custom names.
    #[doc(hidden)]
    pub fn format_error(&self, error: &CommandError) -> String {
        match error {
            // Custom names can't be written as a range, so they are listed.
            CommandError::NoSuchNode(id, count) if !self.is_empty() => {
                let servers = (1..).map(NodeId::new).take(*count);
                let servers: Vec<String> = servers.map(|id| self.of(id).to_string()).collect();
                format!(
                    "There is no {}. The servers are {}",
                    self.of(*id),
                    servers.join(", ")
                )
            }
            // The text comes from outside.
            CommandError::Observed(text) => text.clone(),
            CommandError::Files { .. } => error.to_string(),
            _ => self.replace_usual_names(&error.to_string()),
        }
    }
}

/// True for `S1` and `S1's`.
fn is_server(word: &str) -> bool {
    let number = word.trim_end_matches("'s").strip_prefix('S');
    number.is_some_and(|number| number.parse::<u64>().is_ok())
}

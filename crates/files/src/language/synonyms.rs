//! Synonyms for commands, from RaftScope, etcdctl, redis-cli, Jepsen, MIT's tester and plain
//! English.
//!
//! The help does not list synonyms, but its search finds them. A synonym matches only whole words,
//! so it never makes a prefix ambiguous. It must not match a line that is valid without it, such as
//! `del 17` for `deliver 17`.

mod pattern;

pub(super) use self::pattern::SynonymMatch;
use self::pattern::store_synonym;
pub use self::pattern::{CommandSynonym, means, unclear_phrase};

/// All synonyms of the language. The first match wins. [`CommandSynonym`] explains the patterns.
pub(super) static SYNONYMS: &[CommandSynonym] = &[
    // Settings. They come first, because `set loss 10` is not about a key.
    means("set|change [the] SETTING [to|=] X", "SETTING X"),
    means("SETTING = X", "SETTING X"),
    means("enable|turn-on|switch-on|use SWITCH", "SWITCH on"),
    means("disable|turn-off|switch-off|no SWITCH", "SWITCH off"),
    means("SWITCH = X", "SWITCH X"),
    means("turn|switch|set SWITCH [to] X", "SWITCH X"),
    means("[set] election timeout|timeouts [to|=] X", "election-timeout X"),
    means("[set] heartbeat interval [to|=] X", "heartbeat X"),
    means("pre vote X", "prevote X"),
    means("check quorum X", "checkquorum X"),
    means("disable|violate [rule] X", "break X"),
    means("enable|unbreak [rule] X", "keep X"),
    // The leader.
    means("make|set X [the] [new] leader", "transfer X"),
    means("promote|transfer X to|as [the] leader", "transfer X"),
    means(
        "transfer|move|change|make|set [the] leader|leadership to X",
        "transfer X",
    ),
    means(
        "transfer|move|change|make|set [the] leader|leadership SERVER",
        "transfer SERVER",
    ),
    means("move-leader [to] SERVER", "transfer SERVER"),
    means("transfer-leader|transfer-leadership|hand-over X", "transfer X"),
    means("leader SERVER", "transfer SERVER"),
    unclear_phrase(
        "step-down|resign|abdicate …",
        "`transfer 3` hands the leadership to a server, and `crash leader` stops the leader",
    ),
    means("time out …", "elect …"),
    means("timeout NAMED", "elect NAMED"),
    means("SERVER times-out|time-out|campaigns", "elect SERVER"),
    means(
        "start|force|trigger|call|new [a|an] [new] election",
        "elect a follower",
    ),
    means("start|force|trigger|call|new [a|an] [new] election X", "elect X"),
    means("elect a [new] leader", "elect a follower"),
    means("elect SERVER [as] leader", "elect SERVER"),
    means("fire timer …", "fire-timer …"),
    means("expire …", "fire-timer …"),
    means("split-vote|tie-vote", "tie-timers"),
    means("tie timers …", "tie-timers …"),
    means("spread timers", "spread-timers"),
    // Partitions and links.
    means(
        "start-partition|split-brain|net-split|partition-halves|partition-random-halves",
        "partition halves",
    ),
    means("partition-majority|partition-minority", "partition halves"),
    means("partition-one|partition-random-node", "isolate a follower"),
    means(
        "partition-ring|partition-majorities-ring|majorities-ring|ring",
        "shape ring",
    ),
    means("partition-bridge|bridge", "shape bridge 3"),
    means("partition-bridge|bridge X", "shape bridge X"),
    means(
        "stop-partition|end-partition|remove-partition|unpartition|unsplit",
        "heal",
    ),
    means("restore|repair|fix|mend [the] network|partition|links", "heal"),
    means("split|divide [the] [network|cluster]", "partition halves"),
    means("split|divide|separate|start-partition|net-split X", "partition X"),
    means(
        "disconnect|unplug|cut|isolate X from [the] rest|others|network|cluster|all",
        "isolate X too",
    ),
    means("disconnect|unlink|sever|block X from Y", "cut X from Y"),
    means("disconnect|unlink|sever|block LINK", "cut LINK"),
    means("unlink|sever|cut-link|break-link X", "cut X"),
    means("disconnect|unplug|cut-off|network-failure …", "isolate … too"),
    means("cut X off", "isolate X too"),
    means(
        "connect|reconnect|rejoin|unisolate|unblock|plug-in|network-recovery …",
        "heal …",
    ),
    means("uncut X", "heal X"),
    means("set-unreliable|unreliable false|off", "loss 0%"),
    means("set-reliable true|on", "loss 0%"),
    means("set-reliable false|off", "loss 10%"),
    means("set-unreliable|unreliable [true|on]", "loss 10%"),
    means("reliable", "loss 0%"),
    means("set-long-reordering false", "straggling 0%"),
    means("set-long-reordering [true]", "straggling 10%"),
    means("flaky [network]", "shape flaky"),
    means("packet-loss|message-loss|drop-rate|lossy X", "loss X"),
    means("drop|lose SHARE [of] [the|all] [messages|packets]", "loss SHARE"),
    means(
        "duplicate|dup SHARE [of] [the|all] [messages|packets]",
        "duplication SHARE",
    ),
    means("delay TIME", "latency TIME"),
    means("delay LINK [by] X", "latency LINK X"),
    means("lag|network-delay X", "latency X"),
    means("delay message X", "hold X"),
    unclear_phrase(
        "delay …",
        "`latency 100` delays all messages by 100 ms, and `hold 1>3` holds one message",
    ),
    unclear_phrase(
        "slow|slow-down SERVER",
        "`disk 3 50..80` slows the disk of a server, `drift 3 -30%` its clock, and `latency 1>3 100` a link to it",
    ),
    // Servers.
    means("power-off|power-down|power-failure …", "cut-power …"),
    means("power cut …", "cut-power …"),
    means("cut [the] power …", "cut-power …"),
    means(
        "crash1|shut-down|shutdown-server|fail|halt|terminate|take-down|bring-down|down X",
        "crash X",
    ),
    means("kill -9 X", "crash X"),
    means("SERVER crash|crashes|dies|fails|stops|down", "crash SERVER"),
    means(
        "start1|start-server|power-on|power-up|boot|bring-up|resume|up X",
        "restart X",
    ),
    means("revive|recover|reboot|resurrect|respawn|uncrash …", "restart …"),
    means("bring back …", "restart …"),
    means("bring X back|up", "restart X"),
    means("SERVER restart|restarts|recovers|up", "restart SERVER"),
    means("pause [for] TIME", "wait TIME"),
    means("pause|suspend|hang|stall|sigstop X", "freeze X"),
    means("unfreeze|unpause|wake-up|wake|sigcont|continue X", "thaw X"),
    means(
        "clock-skew|clock-drift|skew-clock|skew|bump-clock|clock X",
        "drift X",
    ),
    // Members and snapshots.
    means(
        "add|add-server|add-node|add-member|add-learner|add-peer|member-add|grow",
        "join",
    ),
    means(
        "add [a|an|another|one] [new] node|server|member|learner|peer|replica",
        "join",
    ),
    means("new node|server|member|learner", "join"),
    means(
        "add-server|add-node|add-member|add-learner|add-peer|member-add X",
        "join as X",
    ),
    store_synonym("add SERVER", "join as SERVER"),
    means(
        "member-remove|remove-member|remove-server|remove-node|remove-peer|kick|evict X",
        "remove X",
    ),
    means("delete|del|rm node|server|member X", "remove X"),
    means("member-promote X", "promote X"),
    means("make X [a] voter", "promote X"),
    means("make X [a] learner", "demote X"),
    means("snapshot save [WORD]", "snapshot leader"),
    means("take|make|create [a] snapshot …", "snapshot …"),
    means("compact NAMED", "snapshot NAMED"),
    means("snap …", "snapshot …"),
    means("compaction X", "compact X"),
    // Clients.
    store_synonym("set|put|store|assign WORD [to|=] VALUE", "propose WORD=VALUE"),
    store_synonym("set|put|let ASSIGNMENT", "propose ASSIGNMENT"),
    store_synonym("[let] WORD =|:= VALUE", "propose WORD=VALUE"),
    store_synonym(
        "set|put WORD VALUE at|on|via RECEIVER",
        "propose RECEIVER WORD=VALUE",
    ),
    store_synonym("RECEIVER ASSIGNMENT", "propose RECEIVER ASSIGNMENT"),
    store_synonym("get|query|fetch|lookup WORD", "read WORD"),
    store_synonym("get|query WORD from|at|on RECEIVER", "read RECEIVER WORD"),
    unclear_phrase(
        "delete|rm SERVER",
        "`remove 3` removes a server, and `propose delete x` deletes a key",
    ),
    store_synonym("del|delete|unset|rm KEY", "propose delete KEY"),
    store_synonym("append WORD VALUE", "propose append WORD VALUE"),
    store_synonym(
        "cas|compare-and-set|compare-and-swap WORD OLD VALUE",
        "propose cas WORD OLD VALUE",
    ),
    store_synonym("one VALUE", "propose x=VALUE"),
    store_synonym("request|client-request [to|at] RECEIVER", "propose RECEIVER x=1"),
    means("request|client-request|submit|client …", "propose …"),
    unclear_phrase(
        "set|put|append …",
        "Name a key and a value, each as one word: `x=1`",
    )
    .for_store_only(),
    unclear_phrase(
        "incr|decr|incrby|decrby|increment|decrement …",
        "The store can't calculate. It has `x=1`, `append x 1` and `cas x 1 2`",
    )
    .for_store_only(),
    // Time. These apply only in a vocabulary that has the commands `until` and `wait`.
    means("run|wait|sleep until|till X", "until X"),
    means("run|wait|sleep|advance|skip for TIME", "wait TIME"),
    means("run|sleep|advance|skip|forward|tick TIME", "wait TIME"),
    means("check-one-leader", "until a leader"),
    means("wait for [a|the] leader", "until a leader"),
    means("wait for X", "until X"),
];

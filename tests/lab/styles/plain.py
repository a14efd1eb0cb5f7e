"""Figure 2 to the letter: no no-op entry, no hints, and one entry at a time.

A leader begins to send a new entry when the heartbeat timer runs out, and the next one after a response.
So commands take longer, but the result is the same.
"""

import json
import sys

LOST = {"currentTerm": 0, "votedFor": None, "log": []}


def start(event):
    saved = event["saved"] or LOST
    return {
        "id": event["id"],
        "others": [other for other in event["servers"] if other != event["id"]],
        "role": "follower",
        "commitIndex": 0,
        "votes": set(),
        "nextIndex": {},
        "matchIndex": {},
        **saved,
    }


def last_position(log):
    return (log[-1]["term"] if log else 0, len(log))


def has(log, index, term):
    return index == 0 or (index <= len(log) and log[index - 1]["term"] == term)


def election_timeout(me, event, answer):
    if me["role"] == "leader":
        return
    me.update(role="candidate", currentTerm=me["currentTerm"] + 1, votedFor=me["id"], votes={me["id"]})
    answer["timers"] = {"election": "restart"}
    term, index = last_position(me["log"])
    for other in me["others"]:
        request = {"type": "RequestVote", "term": me["currentTerm"], "candidateId": me["id"]}
        request.update(lastLogIndex=index, lastLogTerm=term)
        answer["send"].append({"to": other, "message": request})


def heartbeat_timeout(me, event, answer):
    if me["role"] != "leader":
        return
    for other in me["others"]:
        send_entry(me, other, answer)


def send_entry(me, other, answer):
    previous = me["nextIndex"][other] - 1
    request = {"type": "AppendEntries", "term": me["currentTerm"], "leaderId": me["id"]}
    request["prevLogIndex"] = previous
    request["prevLogTerm"] = me["log"][previous - 1]["term"] if previous else 0
    request["entries"] = me["log"][previous : previous + 1]
    request["leaderCommit"] = me["commitIndex"]
    answer["send"].append({"to": other, "message": request})


def propose(me, event, answer):
    if me["role"] == "leader":
        me["log"] = me["log"] + [{"term": me["currentTerm"], "command": event["command"]}]
        answer["accepted"] = {"index": len(me["log"]), "term": me["currentTerm"]}


def request_vote(me, request, answer):
    if request["term"] < me["currentTerm"]:
        return False
    free = me["votedFor"] is None or me["votedFor"] == request["candidateId"]
    if free and (request["lastLogTerm"], request["lastLogIndex"]) >= last_position(me["log"]):
        me["votedFor"] = request["candidateId"]
        answer["timers"] = {"election": "restart"}
        return True
    return False


def append_entries(me, request, answer):
    if request["term"] < me["currentTerm"]:
        return False
    me["role"] = "follower"
    answer["timers"] = {"election": "restart"}
    previous = request["prevLogIndex"]
    if not has(me["log"], previous, request["prevLogTerm"]):
        return False
    for entry in request["entries"]:
        previous += 1
        if not has(me["log"], previous, entry["term"]):
            kept = me["log"][: previous - 1]
            me["log"] = kept + [{"term": entry["term"], "command": entry["command"]}]
    me["commitIndex"] = max(me["commitIndex"], min(request["leaderCommit"], previous))
    return True


def receive(me, event, answer):
    message, other = event["message"], event["from"]
    if message["term"] > me["currentTerm"]:
        was_leader = me["role"] == "leader"
        me.update(role="follower", currentTerm=message["term"], votedFor=None)
        if was_leader:
            answer["timers"] = {"election": "restart", "heartbeat": "stop"}
    if "request_id" in event:
        is_vote = message["type"] == "RequestVote"
        result = (request_vote if is_vote else append_entries)(me, message, answer)
        response = {"type": message["type"] + "Response", "term": me["currentTerm"]}
        response["voteGranted" if is_vote else "success"] = result
        answer["send"].append({"to": other, "reply_to": event["request_id"], "message": response})
        return
    request = event["request"]
    if request["term"] != me["currentTerm"]:
        return
    if message["type"] == "RequestVoteResponse" and me["role"] == "candidate":
        if message["voteGranted"]:
            me["votes"].add(other)
        if 2 * len(me["votes"]) > len(me["others"]) + 1:
            me["role"] = "leader"
            me["nextIndex"] = {other: len(me["log"]) + 1 for other in me["others"]}
            me["matchIndex"] = {other: 0 for other in me["others"]}
            answer["timers"] = {"election": "stop", "heartbeat": "restart"}
            heartbeat_timeout(me, event, answer)
    elif message["type"] == "AppendEntriesResponse" and me["role"] == "leader":
        if message["success"]:
            matched = request["prevLogIndex"] + len(request["entries"])
            me["matchIndex"][other] = max(me["matchIndex"][other], matched)
            me["nextIndex"][other] = me["matchIndex"][other] + 1
        else:
            me["nextIndex"][other] = max(1, min(me["nextIndex"][other], request["prevLogIndex"]))
        if me["nextIndex"][other] <= len(me["log"]):
            send_entry(me, other, answer)
        copies = sorted([len(me["log"]), *me["matchIndex"].values()], reverse=True)
        majority = copies[len(copies) // 2]
        if majority > me["commitIndex"] and me["log"][majority - 1]["term"] == me["currentTerm"]:
            me["commitIndex"] = majority


def main():
    me = None
    for line in sys.stdin:
        event = json.loads(line)
        answer = {"send": []}
        if event["event"] == "start":
            me = start(event)
            answer["timers"] = {"election": "restart"}
        else:
            before = {key: me[key] for key in LOST}
            globals()[event["event"]](me, event, answer)
            after = {key: me[key] for key in LOST}
            if after != before:
                answer["save"] = after
        answer["state"] = {key: me[key] for key in ["role", "commitIndex", *LOST]}
        print(json.dumps(answer), flush=True)


main()

//! A Maelstrom node for the workloads echo and broadcast. Five times a second, it gossips all messages to its neighbours.
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use std::{io, sync::mpsc, thread};

/// Extracts a non-nested field from compact JSON, without its quotes or brackets. Real programs should use serde_json.
fn field<'a>(json: &'a str, name: &str) -> &'a str {
    let rest = json.split_once(&format!("\"{name}\":")).expect(name).1;
    match &rest[..1] {
        "\"" => rest[1..].split('"').next(),
        "[" => rest[1..].split(']').next(),
        _ => rest.split([',', '}']).next(),
    }
    .unwrap()
}

/// Standard output is for messages only. Use eprintln! for debugging.
fn send(src: &str, dest: &str, body: String) {
    println!(r#"{{"src":"{src}","dest":"{dest}","body":{{{body}}}}}"#);
}

fn main() {
    let (sender, lines) = mpsc::channel();
    thread::spawn(move || io::stdin().lines().try_for_each(|line| sender.send(line.unwrap())));
    let (mut name, mut neighbours, mut messages) = (String::new(), String::new(), BTreeSet::<i64>::new());
    let mut gossip_at = Instant::now();
    loop {
        let all = format!(r#","messages":{:?}"#, Vec::from_iter(&messages));
        if Instant::now() >= gossip_at {
            gossip_at = Instant::now() + Duration::from_millis(200);
            for node in neighbours.split_terminator(',') {
                send(&name, node, format!(r#""type":"gossip"{all}"#));
            }
        }
        let line = match lines.recv_timeout(gossip_at.saturating_duration_since(Instant::now())) {
            Ok(line) => line,
            Err(mpsc::RecvTimeoutError::Timeout) => continue,
            Err(_) => return,
        };
        let numbers = |name| field(&line, name).split_terminator(',').map(|text| text.parse::<i64>().unwrap());
        let (kind, mut more) = (field(&line, "type"), String::new());
        match kind {
            "init" => name = field(&line, "node_id").into(),
            "echo" => more = format!(r#","echo":"{}""#, field(&line, "echo")),
            "topology" => neighbours = field(&line, &name).replace('"', ""),
            "broadcast" => messages.extend(numbers("message")),
            "gossip" => messages.extend(numbers("messages")),
            _ => more = all,
        }
        if kind != "gossip" {
            let id = field(&line, "msg_id");
            send(&name, field(&line, "src"), format!(r#""type":"{kind}_ok","in_reply_to":{id}{more}"#));
        }
    }
}

//! The HTTP interface of the services in Rust that keep notes.
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};

pub type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

pub trait Notes: Sync {
    fn write(&self, id: &str, text: &[u8]) -> Result<()>;
    fn read(&self, id: &str) -> Result<Option<Vec<u8>>>;
}

fn answer(notes: &impl Notes, stream: &mut BufReader<TcpStream>) -> Result<()> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if stream.read_line(&mut head)? == 0 {
            return Err("the client has left".into());
        }
    }
    head.make_ascii_lowercase();
    let length = head.lines().find_map(|line| line.strip_prefix("content-length:"));
    let mut body = vec![0; length.unwrap_or("0").trim().parse()?];
    stream.read_exact(&mut body)?;
    let result = match head.split(' ').nth(1).and_then(|path| path.strip_prefix("/notes/")) {
        Some(id) if head.starts_with("put") => notes.write(id, &body).map(|()| Some(vec![])),
        Some(id) => notes.read(id),
        None => Ok(None),
    };
    let (status, text) = match result {
        Ok(Some(text)) => (200, text),
        Ok(None) => (404, vec![]),
        Err(error) => (503, error.to_string().into_bytes()),
    };
    let head = format!("HTTP/1.1 {status} \r\ncontent-type: text/plain\r\ncontent-length: {}\r\n\r\n", text.len());
    Ok(stream.get_mut().write_all(&[head.into_bytes(), text].concat())?)
}

/// PUT /notes/ID calls `write`, and GET calls `read`. An error is a 503.
pub fn serve(notes: &impl Notes) -> Result<()> {
    let listener = TcpListener::bind(std::env::var("ADDRESS").as_deref().unwrap_or("0.0.0.0:8080"))?;
    std::thread::scope(|scope| {
        for mut stream in listener.incoming().flatten().map(BufReader::new) {
            scope.spawn(move || while answer(notes, &mut stream).is_ok() {});
        }
    });
    Ok(())
}

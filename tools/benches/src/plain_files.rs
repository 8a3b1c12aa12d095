//! The least that a server must do to send a large object: it reads the bytes from a file, compares
//! their checksums with those that it kept, and sends them over HTTP/1.1. It verifies no signature
//! and has no index. Files stay open and are read in pieces, as in the store; each connection has a
//! thread.

use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read as _, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use coffer_storage_engine::format::{block_checksums, block_count};

use crate::child::announce;

/// Bytes that are read, verified and sent at once: whole blocks, as many as the store reads.
const PIECE: usize = 256 << 10;
/// Room for the head of an answer in front of the first piece: a page, so that pieces are aligned.
const HEAD: usize = 4 << 10;

/// Serves until standard input ends. The bytes of objects are kept in this folder.
pub fn serve(folder: &Path) -> anyhow::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    announce(listener.local_addr()?)?;
    let objects = Arc::new(Objects::new(folder));
    for stream in listener.incoming() {
        let (stream, objects) = (stream?, objects.clone());
        stream.set_nodelay(true)?;
        std::thread::spawn(move || {
            // If this fails, the connection closes, and its client reports that.
            let _ = answer(&stream, &objects);
        });
    }
    Ok(())
}

/// Answers the requests of one connection.
fn answer(stream: &TcpStream, objects: &Objects) -> io::Result<()> {
    let (mut input, mut output) = (BufReader::new(stream), stream);
    let mut buffer = vec![0; HEAD + PIECE];
    while let Some(asked) = Asked::read(&mut input)? {
        if asked.is_put {
            let mut body = vec![0; asked.len];
            input.read_exact(&mut body)?;
            objects.put(asked.path, &body)?;
            output.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n")?;
        } else if let Some(stored) = objects.get(&asked.path) {
            stored.send(&mut output, &mut buffer)?;
        } else {
            output.write_all(b"HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n")?;
        }
    }
    Ok(())
}

/// What matters of a request.
#[derive(Debug, PartialEq, Eq)]
struct Asked {
    is_put: bool,
    path: String,
    /// Bytes of the body.
    len: usize,
}

impl Asked {
    /// The next request; `None` once the client has closed the connection. The only client is the
    /// load generator, which writes the names of headers in lower case.
    fn read(input: &mut impl BufRead) -> io::Result<Option<Self>> {
        let mut line = String::new();
        if input.read_line(&mut line)? == 0 {
            return Ok(None);
        }
        let mut words = line.split_ascii_whitespace();
        let is_put = words.next() == Some("PUT");
        let path = words.next().unwrap_or_default().to_owned();
        let mut asked = Self { is_put, path, len: 0 };
        loop {
            line.clear();
            input.read_line(&mut line)?;
            let Some((name, value)) = line.split_once(": ") else {
                return Ok(Some(asked));
            };
            if name == "content-length" {
                asked.len = value.trim_end().parse().map_err(io::Error::other)?;
            }
        }
    }
}

/// All objects, by path.
struct Objects {
    folder: PathBuf,
    by_path: Mutex<HashMap<String, Arc<Stored>>>,
}

impl Objects {
    fn new(folder: &Path) -> Self {
        Self { folder: folder.to_owned(), by_path: Mutex::default() }
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<String, Arc<Stored>>> {
        self.by_path.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn get(&self, path: &str) -> Option<Arc<Stored>> {
        self.lock().get(path).cloned()
    }

    /// Keeps an object. A bucket is a path without bytes, and is not kept.
    fn put(&self, path: String, body: &[u8]) -> io::Result<()> {
        if !body.is_empty() {
            let file = self.folder.join(path.trim_start_matches('/').replace('/', "-"));
            fs::write(&file, body)?;
            let (file, checksums) = (File::open(file)?, block_checksums(body));
            self.lock().insert(path, Arc::new(Stored { file, len: body.len(), checksums }));
        }
        Ok(())
    }
}

/// An object: its open file, its length, and the checksum of each block.
struct Stored {
    file: File,
    len: usize,
    checksums: Vec<u64>,
}

impl Stored {
    /// Sends the object as an answer. Its head leaves together with the first piece. Each piece is
    /// verified before it is sent.
    fn send(&self, output: &mut impl Write, buffer: &mut [u8]) -> io::Result<()> {
        let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", self.len);
        let (mut start, mut at) = (HEAD - head.len(), 0);
        buffer[start..HEAD].copy_from_slice(head.as_bytes());
        for checksums in self.checksums.chunks(block_count(PIECE)) {
            let end = HEAD + PIECE.min(self.len - at);
            self.file.read_exact_at(&mut buffer[HEAD..end], at as u64)?;
            if block_checksums(&buffer[HEAD..end]) != checksums {
                return Err(io::Error::other("the file is damaged"));
            }
            output.write_all(&buffer[start..end])?;
            (start, at) = (HEAD, at + PIECE);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::Contents;

    #[test]
    fn whole_objects_are_sent_and_damaged_ones_are_not() {
        let folder = tempfile::tempdir().expect("a folder");
        let (objects, contents) = (Objects::new(folder.path()), Contents::new(600_000));
        objects.put("/b/k".to_owned(), contents.of(1)).expect("written");
        let stored = objects.get("/b/k").expect("kept");
        let (mut sent, mut buffer) = (Vec::new(), vec![0; HEAD + PIECE]);
        stored.send(&mut sent, &mut buffer).expect("sent");
        let head = b"HTTP/1.1 200 OK\r\ncontent-length: 600000\r\n\r\n".as_slice();
        assert!(sent == [head, contents.of(1)].concat(), "other bytes were sent");
        fs::write(folder.path().join("b-k"), contents.of(2)).expect("written");
        sent.clear();
        stored.send(&mut sent, &mut buffer).expect_err("damaged");
        assert!(sent.is_empty());
    }

    #[test]
    fn requests_follow_each_other() {
        let mut input = b"PUT /b/k HTTP/1.1\r\nhost: x\r\ncontent-length: 2\r\n\r\nhi\
                          GET /b/k HTTP/1.1\r\nhost: x\r\n\r\n"
            .as_slice();
        let put = Asked { is_put: true, path: "/b/k".to_owned(), len: 2 };
        assert_eq!(Asked::read(&mut input).expect("readable"), Some(put));
        input = &input[2..];
        let get = Asked { is_put: false, path: "/b/k".to_owned(), len: 0 };
        assert_eq!(Asked::read(&mut input).expect("readable"), Some(get));
        assert_eq!(Asked::read(&mut input).expect("readable"), None);
    }
}

//! Certificates that change while handshakes go on.

use std::fs;
use std::path::Path;

use coffer_environment::host::shutdown::stages;
use rcgen::{CertificateParams, CertifiedKey as Made, date_time_ymd, generate_simple_self_signed};
use rustix::fs::{CWD, FileType, Mode, mknodat};
use rustix::process::{Signal, getpid, kill_process};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::*;

fn make() -> Made<rcgen::KeyPair> {
    generate_simple_self_signed(vec!["coffer.test".to_owned()]).expect("a certificate")
}

fn store(folder: &Path, made: &Made<rcgen::KeyPair>) -> TlsFiles {
    let files = TlsFiles { cert: folder.join("cert.pem"), key: folder.join("key.pem") };
    fs::write(&files.cert, made.cert.pem()).expect("written");
    fs::write(&files.key, made.signing_key.serialize_pem()).expect("written");
    files
}

/// A certificate that was valid until 2021.
fn make_old() -> Made<rcgen::KeyPair> {
    let mut wanted = CertificateParams::new(vec!["coffer.test".to_owned()]).expect("a name");
    wanted.not_after = date_time_ymd(2021, 1, 1);
    let signing_key = rcgen::KeyPair::generate().expect("a key");
    Made { cert: wanted.self_signed(&signing_key).expect("a certificate"), signing_key }
}

/// Whether a handshake with a client that trusts only `trusted` succeeds.
async fn shakes_hands(acceptor: &TlsAcceptor, trusted: &Made<rcgen::KeyPair>) -> bool {
    let mut roots = RootCertStore::empty();
    roots.add(trusted.cert.der().clone()).expect("a root");
    let provider = Arc::new(crypto::aws_lc_rs::default_provider());
    let client = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("versions")
        .with_root_certificates(roots)
        .with_no_client_auth();
    let socket = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = socket.local_addr().expect("bound");
    let server = async {
        let (stream, _) = socket.accept().await.expect("a client");
        if let Ok(mut stream) = acceptor.accept(stream).await {
            // A client that does not trust the certificate has disconnected by now.
            let _ = stream.write_all(b"hello").await;
            let _ = stream.shutdown().await;
        }
    };
    let client = async {
        let stream = TcpStream::connect(address).await.expect("connected");
        let name = ServerName::try_from("coffer.test").expect("a name");
        let connected = TlsConnector::from(Arc::new(client)).connect(name, stream).await;
        let Ok(mut stream) = connected else {
            return false;
        };
        let mut text = String::new();
        stream.read_to_string(&mut text).await.is_ok() && text == "hello"
    };
    tokio::join!(server, client).1
}

#[tokio::test]
async fn a_new_certificate_is_used_and_a_bad_one_is_not() {
    let folder = tempfile::tempdir().expect("a folder");
    let (first, second) = (make(), make());
    let files = store(folder.path(), &first);
    let certificate = Certificate::load(files.clone()).expect("loaded");
    let acceptor = certificate.acceptor().expect("set up");
    assert!(shakes_hands(&acceptor, &first).await);
    assert!(!shakes_hands(&acceptor, &second).await);

    fs::write(&files.cert, second.cert.pem()).expect("written");
    let error = certificate.reload().expect_err("the key is the old one");
    assert!(matches!(error, TlsError::Mismatch(..)), "{error}");
    assert!(shakes_hands(&acceptor, &first).await, "the old certificate stays");

    store(folder.path(), &second);
    certificate.reload().expect("both are new now");
    assert!(shakes_hands(&acceptor, &second).await);
    assert!(!shakes_hands(&acceptor, &first).await);

    for (path, text) in [(&files.cert, ""), (&files.cert, "no PEM"), (&files.key, "half a key")] {
        store(folder.path(), &second);
        fs::write(path, text).expect("written");
        let error = certificate.reload().expect_err("refused").to_string();
        assert!(error.contains(&path.display().to_string()), "{error}");
    }
    store(folder.path(), &make_old());
    let error = certificate.reload().expect_err("the one in use is valid").to_string();
    assert!(error.contains("expired"), "{error}");
    let old = Certificate::load(files.clone()).expect("a start serves it, with a warning");
    store(folder.path(), &second);
    old.reload().expect("renewed");

    fs::remove_file(&files.key).expect("removed");
    certificate.reload().expect_err("refused");
    assert!(shakes_hands(&acceptor, &second).await, "the last good one stays");
}

#[tokio::test]
async fn changed_files_are_noticed_without_a_signal() {
    let folder = tempfile::tempdir().expect("a folder");
    let (first, second) = (make(), make());
    let certificate = Certificate::load(store(folder.path(), &first)).expect("loaded");
    let acceptor = certificate.acceptor().expect("set up");
    let (stop, stopping) = stages();
    tokio::time::pause();
    let following = tokio::spawn(Arc::clone(&certificate).follow(stopping));
    tokio::task::yield_now().await;
    store(folder.path(), &second);
    // File times are coarse and the lengths may be equal, so set a time that is clearly later.
    let later = SystemTime::now() + Duration::from_secs(2);
    let cert = fs::File::options().write(true).open(folder.path().join("cert.pem"));
    cert.expect("there").set_modified(later).expect("set");
    tokio::time::sleep(POLL_INTERVAL * 2).await;
    tokio::time::resume();
    assert!(shakes_hands(&acceptor, &second).await);
    stop.advance(Stage::Draining);
    following.await.expect("no panic").expect("signals");
}

#[tokio::test]
async fn a_certificate_file_that_does_not_answer_keeps_nobody_waiting() {
    let folder = tempfile::tempdir().expect("a folder");
    let made = make();
    let files = store(folder.path(), &made);
    let certificate = Certificate::load(files.clone()).expect("loaded");
    let acceptor = certificate.acceptor().expect("set up");
    let (stop, stopping) = stages();
    let following = tokio::spawn(Arc::clone(&certificate).follow(stopping));
    tokio::task::yield_now().await;

    // A pipe that nobody writes to blocks whoever opens it.
    fs::remove_file(&files.cert).expect("removed");
    mknodat(CWD, &files.cert, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).expect("a pipe");
    kill_process(getpid(), Signal::HUP).expect("a signal");
    tokio::time::sleep(Duration::from_millis(100)).await;
    assert!(shakes_hands(&acceptor, &made).await);
    stop.advance(Stage::Draining);
    following.await.expect("no panic").expect("signals");
    // Lets the blocked thread end.
    drop(fs::File::options().write(true).open(&files.cert).expect("opened"));
}

#[test]
fn a_chain_is_complete_however_its_files_were_saved_and_joined() {
    let folder = tempfile::tempdir().expect("a directory");
    let (leaf, issuer) = (make(), make());
    let files = store(folder.path(), &leaf);
    let (first, second) = (leaf.cert.pem(), issuer.cert.pem());
    let utf8: fn(&str) -> Vec<u8> = |text| text.replace('\n', "\r\n").into_bytes();
    let utf16: fn(&str) -> Vec<u8> =
        |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for chain in [
        format!("\u{feff}{first}\u{feff}{second}"),
        format!("{}{second}", first.trim_end()),
        format!("{first}  {}", second.replace('\n', " \n  ")),
    ] {
        for encode in [utf8, utf16] {
            let key = format!("\u{feff}{}", leaf.signing_key.serialize_pem());
            fs::write(&files.key, encode(&key)).expect("written");
            fs::write(&files.cert, encode(&chain)).expect("written");
            let read = certified(&files).expect("valid").cert;
            assert_eq!(read, [leaf.cert.der().clone(), issuer.cert.der().clone()], "{chain}");
        }
    }
}

#[test]
fn a_key_in_another_format_is_rejected_with_the_cause() {
    let folder = tempfile::tempdir().expect("a directory");
    let made = make();
    let files = store(folder.path(), &made);
    let encrypted = made.signing_key.serialize_pem().replace("PRIVATE", "ENCRYPTED PRIVATE");
    for (key, cause) in
        [(made.signing_key.serialize_der(), "as PEM: line 1"), (encrypted.into(), "is encrypted")]
    {
        fs::write(&files.key, key).expect("written");
        let error = coffer_environment::failure::chain(&certified(&files).expect_err("rejected"));
        assert!(error.contains(cause), "{error}");
    }
}

//! The text and the recipients of each mail.

use std::collections::BTreeSet;

use coffer_access::IssuedCode;
use coffer_connectors::mail::Mail;
use coffer_types::UserId;

use super::outbox::Outbox;
use crate::store::{Asker, Writer};
use crate::text::{cut, iso};

/// Bytes of a package name with its version. A schema may allow names of any length and content.
const RELEASE_MAX: usize = 400;

/// Announces a committed version to the repository's `notify` addresses and the package's owners.
pub(crate) fn published(writer: &Writer, package: &str, version: &str, owners: &[UserId]) {
    let shared = &writer.shared;
    if shared.config.mailer.is_none() {
        return;
    }
    let repository = writer.repository();
    let owners = owners.iter().filter_map(|user| shared.iam.verified_email(repository, user));
    let recipients: BTreeSet<_> =
        repository.terms.settings.notify.iter().cloned().chain(owners).collect();
    let release = cut(&format!("{package} {version}"), RELEASE_MAX).replace(char::is_control, " ");
    let author = writer.author();
    let subject = format!("[{}] {release} was published", repository.title());
    let text = format!(
        "{release} was published.\n\n\
         Repository: {}\n\
         Publisher: {}\n\
         Time: {}\n\n\
         If you did not expect this, tell the administrator of the repository.\n",
        repository.name,
        if author.is_empty() { "(anonymous)" } else { &author },
        iso(shared.now(), false),
    );
    for to in recipients {
        let mail = Mail { to, subject: subject.clone(), text: text.clone() };
        shared.state::<Outbox>().notices.push(shared, mail);
    }
}

pub(crate) fn verification(caller: &Asker, issued: &IssuedCode) {
    let body = format!(r#"{{"code": "{}"}}"#, issued.code.expose());
    send_code(caller, issued, "Verify your address", &command(caller, "verify", &body));
}

pub(crate) fn password_reset(caller: &Asker, issued: &IssuedCode) {
    let body = format!(r#"{{"code": "{}", "password": "NEW"}}"#, issued.code.expose());
    send_code(caller, issued, "Reset your password", &command(caller, "reset", &body));
}

/// The URL comes only from the configuration. With the request's `Host`, a stranger could choose
/// where the recipient sends the code.
fn command(caller: &Asker, route: &str, body: &str) -> String {
    let url = match &caller.shared.config.url {
        Some(origin) => format!("{origin}/r/{}", caller.repository.name),
        None => "$REGISTRY_URL".to_owned(),
    };
    format!("curl \"{url}/api/v1/auth/{route}\" -d '{body}'")
}

fn send_code(caller: &Asker, issued: &IssuedCode, task: &str, command: &str) {
    let text = format!(
        "Hello {},\n\n\
         {task} within {} h by running:\n\n    {command}\n\n\
         If you did not ask for this, ignore this mail.\n",
        issued.user,
        issued.lifetime.as_secs() / 3_600,
    );
    let subject = format!("[{}] {task}", caller.repository.title());
    let mail = Mail { to: issued.email.clone(), subject, text };
    caller.shared.state::<Outbox>().codes.push(&caller.shared, mail);
}

//! The actions of the IAM API. They share one type, because the gateway's table holds their names.

use super::{Action, Service};
use crate::policy::ActionName;

/// An action of the IAM API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IamAction(ActionName);

impl IamAction {
    /// The action with this name after `iam:`, if policies know it.
    pub fn find(name: &str) -> Option<Self> {
        ActionName::find(&format!("iam:{name}")).map(Self)
    }
}

impl Action for IamAction {
    type Of = Service;

    fn name(self) -> &'static str {
        self.0.as_str()
    }
}

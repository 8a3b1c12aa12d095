//! Uploads by HTML forms.

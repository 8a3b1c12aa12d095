//! Workarounds for the protocol library (s3s 0.17.0), where it behaves differently from S3.
//!
//! All of them are here. The list names each gap, what is done about it, and the test that fails
//! without the workaround. The tests are in `s3-gateway/tests/scenarios/` unless another file is
//! named. When the library is updated, go through the list: if a gap is closed, remove the
//! workaround. Nothing here depends on the library's messages, only on its types, codes and
//! statuses. [`crate::fast_path`] must leave every request that needs a workaround to the library.
//!
//! Requests, before the library reads them:
//!
//! - It refuses metadata of one name in several lines. [`mend`] joins them into one line:
//!   `a_name_that_comes_twice_has_both_values`.
//! - It treats an upload whose length is not announced as an empty one. [`mend`] checks first:
//!   `the_length_of_a_body_is_told_before_it`.
//! - It accepts a percent sign that encodes nothing as a character. [`mend`] refuses it:
//!   `a_percent_sign_encodes_something`.
//! - It fails to answer if an unknown `x-id`, or what should be a number, has a control character.
//!   [`mend`] refuses it: `an_operation_is_named_by_text`, `a_number_has_no_control_character`.
//! - It takes a POST with the content type of a form for `PostObject`, whatever its path and query.
//!   [`masked`] hides the value: `routing_ignores_the_content_type`.
//!
//! Signatures:
//!
//! - It cannot verify some valid signatures. [`resign`] compares them and signs again:
//!   `any_region_is_accepted_until_one_is_configured`, `signatures_cover_the_bytes_that_were_sent`,
//!   and for version 2 `tests/exchanges/requests/dates.http`.
//! - It routes by `x-id`, does not require `host` to be signed, and with version 2 leaves repeated
//!   parameters and headers out of what it verifies. [`crate::auth::coverage`] rejects these:
//!   `nothing_unsigned_chooses_or_changes_an_operation`, and the other tests in `unsigned.rs`.
//! - Its errors do not show what was signed. [`crate::auth::diagnosis`] adds that: the tests in
//!   `signature_errors.rs`.
//! - It treats an empty `Authorization` as a wrong one. [`signature`] removes the header:
//!   `an_empty_signature_is_none`.
//! - It requires `x-amz-date` where S3 also accepts `Date`. [`signature`] adds it:
//!   `the_date_of_http_is_as_good_as_that_of_amazon`.
//! - It requires `x-amz-trailer` for chunks without a trailer. [`signature`] adds it:
//!   `unsigned_chunks_need_no_trailer`.
//! - It answers that a request is malformed if the signing date is missing or repeated.
//!   [`signature`] denies access, as S3 does: `a_signature_says_once_when_it_was_made`.
//! - It has one code for every part of a signature that it cannot parse. [`signature`] finds the
//!   code that S3 has: `what_signs_a_request_can_be_read_and_is_for_this_service`.
//! - It verifies a presigned request, but ignores the headers that are written in its query.
//!   [`presigned`] moves them to the headers, and [`reread`] lets the library read the request
//!   again: `metadata_in_the_query_of_a_presigned_upload_is_stored`.
//!
//! Reading:
//!
//! - It fails on empty numeric parameters, non-ASCII bytes in headers and unreadable dates, and keeps
//!   a plus in a copy source. [`normalize`] rewrites these for [`reread`]:
//!   `an_empty_marker_of_parts_is_none`, and the tests in `lenient.rs`.
//! - It rejects most entity tags without quotes, and reads a list as one tag. [`normalize`] masks
//!   them, and operations parse the headers: `any_tag_of_a_write_condition_is_compared`.
//! - It requires the exact name of a root element, and rejects namespace prefixes and references to
//!   control characters. [`lenient_xml`] rewrites documents:
//!   `documents_may_have_any_root_name_and_namespace`.
//! - It refuses ranges, tags and dates that HTTP says to ignore. [`reread`] takes reads of objects
//!   over before they are parsed: `ranges_that_do_not_parse_are_ignored`.
//! - It keeps a signed chunk in memory until it is verified, however slowly it arrives. [`chunks`]
//!   passes the bytes on, and [`lent`] takes the body back for that. In
//!   `tests/tests/slow_clients.rs`:
//!   `hundreds_of_slow_uploads_stop_no_other_write_and_take_bounded_memory`.
//! - It does not compare documents with their digests. [`document`] does:
//!   `requests_to_delete_many_are_checked`.
//! - It ignores CDATA sections, so a key could be read as a different one. [`document`] refuses
//!   them: `keys_in_documents_are_taken_as_written`.
//! - It ignores elements that it does not know, although they may ask for something. [`document`]
//!   and [`schema`] refuse them: `writes_that_something_would_have_to_obey_are_refused`.
//!
//! Answers:
//!
//! - Its errors cannot hold everything that S3 returns, and have messages of their own.
//!   [`refusals`] completes them: `errors_of_the_library_read_like_ours`.
//! - It answers 501 if a resource does not have the method. [`refusals`] answers 405:
//!   `methods_that_a_resource_does_not_have_are_not_allowed`.
//! - It answers with an internal error if a document is incomplete. [`refusals`] gives the reason:
//!   `a_document_of_more_than_8_mib_is_too_large`.
//! - It always responds to `RestoreObject` with 200. The operation puts its status in the
//!   extensions of the response, and the service applies it: `tests/clients/tiers/`.
//!
//! One gap is left: documents in signed chunks are refused
//! (`documents_in_signed_chunks_are_refused`).

pub(crate) mod chunks;
pub(crate) mod document;
pub(crate) mod lenient_xml;
pub(crate) mod lent;
pub(crate) mod masked;
pub(crate) mod mend;
pub(crate) mod normalize;
pub(crate) mod presigned;
pub(crate) mod refusals;
pub(crate) mod reread;
pub(crate) mod resign;
pub(crate) mod schema;
pub(crate) mod signature;

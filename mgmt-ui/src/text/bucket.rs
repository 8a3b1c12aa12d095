//! Texts for the bucket list, a bucket's settings and the object panel.

texts! {
    // Buckets.
    old_versions = "Old versions";
    created = "Created";
    not_kept = "Not kept";
    kept = "Kept";
    no_longer_kept = "No longer kept";
    keep_versions = "Keep versions";
    stop_keeping = "Keep no more versions";
    this_bucket = "This bucket";
    empty = "Empty";
    empty_this(name) = "Empty {name}?";
    everything_goes(objects, versions, size) =
        "Everything is deleted for good. Objects: {objects}, old versions: {versions}, {size}.";
    delete_bucket = "Delete bucket";
    empty_first = "There is something in it, perhaps old versions or what is still being removed. \
        Empty it first.";
    bucket_goes = "Its name is free again then, also for others.";
    freeing(versions, size) =
        "Freeing the space of what was deleted: {versions} versions, {size} so far";
    private = "Private";
    shared = "Shared";
    public = "Public";
    who_may(name) = "Who may use {name}";
    policy_why = "People of your account may use it as far as their own policies allow. This one also \
        lets others in, in the language of AWS IAM. Without it, the bucket is private.";
    let_everybody_read = "Let everybody read";
    may_be_public = "Accept a policy that makes it public";

    // Objects.
    no_such_object = "It is not there any more.";
    kind = "Type";
    parts = "Parts";
    download = "Download";
    preview = "Preview";
    edit = "Edit";
    changed_meanwhile = "somebody else has changed it: copy what you wrote, then cancel to see what \
        is there now";
    more_versions = "There are more. List them with aws s3api list-object-versions.";
    delete_version = "Delete this version?";
    delete_version_of(when) = "Delete the version of {when}";
    version_goes = "It cannot be restored.";

    // Who may read an object.
    with(names) = "with {names}";
    who_reads = "Who can read this?";
    everybody = "Everybody, without signing in";
    own_keys_read = "The account's own keys can, unless the bucket's policy denies it. Conditions \
        are judged as for a request of yours, now.";
    perhaps_read(names) = "By the bucket's policy, perhaps also: {names}.";
}

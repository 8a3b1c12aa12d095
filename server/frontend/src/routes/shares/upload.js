// The upload form of a share link: sends files one at a time and shows their progress.
const input = document.getElementById("files");
const drop = document.getElementById("drop");
let queue = Promise.resolve();
let pending = 0;

// Resolves to an error message, or to null on success. Only XMLHttpRequest reports progress.
function send(file, progress) {
  return new Promise((resolve) => {
    const request = new XMLHttpRequest();
    request.open("PUT", `${input.dataset.root}/${encodeURIComponent(file.name)}`);
    request.upload.onprogress = (event) => {
      progress.value = event.loaded / (event.total || 1);
    };
    request.onload = () => {
      const isOurs = request.getResponseHeader("content-type")?.startsWith("text/plain");
      const message = isOurs ? request.responseText : `Upload failed (HTTP ${request.status}).`;
      resolve(request.status === 201 ? null : message);
    };
    request.onerror = () => resolve("Upload failed. Check your connection and try again.");
    request.send(file);
  });
}

function obstacle(file, isFolder) {
  if (isFolder) return "A folder cannot be uploaded. Drop the files in it, or a zip of it.";
  return file.size > Number(input.dataset.maxBytes) ? "This file is larger than the link accepts." : null;
}

function enqueue(file, isFolder = false) {
  const [item, name, progress, status] = ["li", "span", "progress", "span"].map((tag) =>
    document.createElement(tag),
  );
  name.textContent = file.name;
  progress.value = 0;
  progress.setAttribute("aria-label", file.name);
  status.setAttribute("role", "status");
  status.textContent = "Waiting";
  item.append(name, progress, status);
  document.getElementById("uploads").append(item);
  pending += 1;
  queue = queue.then(async () => {
    status.textContent = "Uploading";
    const error = obstacle(file, isFolder) ?? (await send(file, progress));
    progress.remove();
    status.textContent = error ?? "Uploaded";
    status.className = error ? "failed" : "done";
    if (!error) dispatchEvent(new Event("uploaded"));
    pending -= 1;
  });
}

input.addEventListener("change", () => {
  for (const file of input.files) enqueue(file);
  input.value = "";
});
addEventListener("dragover", (event) => {
  event.preventDefault();
  drop.classList.add("over");
});
addEventListener("dragleave", () => drop.classList.remove("over"));
addEventListener("drop", (event) => {
  event.preventDefault();
  drop.classList.remove("over");
  for (const item of event.dataTransfer.items) {
    if (item.kind === "file") enqueue(item.getAsFile(), item.webkitGetAsEntry()?.isDirectory);
  }
});
addEventListener("beforeunload", (event) => {
  if (pending > 0) event.preventDefault();
});

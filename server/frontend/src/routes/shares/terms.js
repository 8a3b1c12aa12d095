// Keeps what is left of a link's limits current, since using the link does not reload the page.
const remaining = document.getElementById("remaining");

async function refresh() {
  try {
    const response = await fetch(location.href, { headers: { accept: "text/html" } });
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    const ended = response.status === 410 ? " · This link can no longer be used" : "";
    remaining.textContent = page.getElementById("remaining")?.textContent ?? ended;
  } catch {
    remaining.textContent = "";
  }
}

addEventListener("uploaded", refresh);
addEventListener("focus", refresh);
addEventListener("click", (event) => {
  if (!event.target.closest("a")) return;
  // A page cannot observe its downloads. The server counts one before it sends the first byte.
  remaining.textContent = "";
  for (const delay of [1000, 5000]) setTimeout(refresh, delay);
});

// Optional conveniences of the package pages: copy buttons, search suggestions and the "/" key.

const SUGGESTION_DELAY_MS = 120;
const COPIED_LABEL_MS = 2000;

async function copyText(element) {
  try {
    await navigator.clipboard.writeText(element.textContent);
    return true;
  } catch {
    // Pages over plain HTTP have no clipboard API.
    getSelection().selectAllChildren(element);
    return document.execCommand("copy");
  }
}

function enableCopy(snippet) {
  const button = snippet.querySelector("button");
  const label = button.firstChild;
  button.hidden = false;
  button.addEventListener("click", async () => {
    label.textContent = (await copyText(snippet.querySelector("pre"))) ? "Copied" : "Selected";
    setTimeout(() => {
      label.textContent = "Copy";
    }, COPIED_LABEL_MS);
  });
}

async function fetchSuggestions(path, query) {
  if (query.trim() === "") return [];
  try {
    // A relative URL would inherit credentials from the address bar, which fetch rejects.
    const url = new URL(path, location.origin);
    url.searchParams.set("q", query);
    const response = await fetch(url);
    return response.ok ? await response.json() : [];
  } catch {
    // The form still works, and reports the error when it is submitted.
    return [];
  }
}

function suggestionOption({ name, url }, index) {
  const option = document.createElement("li");
  Object.assign(option, { id: `suggestion-${index}`, role: "option", textContent: name });
  option.addEventListener("click", () => location.assign(url));
  return option;
}

function enableSuggestions(form) {
  const input = form.elements.q;
  const list = form.querySelector(".suggestions");
  let selected;
  let timer;

  const select = (option) => {
    selected?.removeAttribute("aria-selected");
    selected = option;
    selected?.setAttribute("aria-selected", "true");
    input.setAttribute("aria-activedescendant", selected?.id ?? "");
  };
  const show = (suggestions) => {
    list.replaceChildren(...suggestions.map(suggestionOption));
    list.hidden = suggestions.length === 0;
    input.ariaExpanded = String(!list.hidden);
    select(null);
  };
  const refresh = async () => {
    const query = input.value;
    const suggestions = await fetchSuggestions(form.dataset.suggest, query);
    if (input.value === query && document.activeElement === input) show(suggestions);
  };

  Object.assign(input, { role: "combobox", ariaAutoComplete: "list", ariaExpanded: "false" });
  input.setAttribute("aria-controls", list.id);
  input.addEventListener("input", () => {
    select(null);
    clearTimeout(timer);
    timer = setTimeout(refresh, SUGGESTION_DELAY_MS);
  });
  input.addEventListener("keydown", (event) => {
    if (list.hidden || event.isComposing) return;
    if (event.key === "ArrowDown") select(selected ? selected.nextSibling : list.firstChild);
    else if (event.key === "ArrowUp") select(selected ? selected.previousSibling : list.lastChild);
    else if (event.key === "Escape") show([]);
    else if (event.key === "Enter" && selected) selected.click();
    else return;
    event.preventDefault();
  });
  input.addEventListener("blur", () => show([]));
  // Keeps the focus in the field, so that the list is still there when the click arrives.
  list.addEventListener("mousedown", (event) => event.preventDefault());
}

function enableShortcut(input) {
  document.addEventListener("keydown", (event) => {
    const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
    if (event.key !== "/" || hasModifier || event.target.matches("input, select")) return;
    event.preventDefault();
    input.focus();
    input.select();
  });
}

for (const snippet of document.querySelectorAll(".snippet")) enableCopy(snippet);
for (const form of document.querySelectorAll("form.search")) {
  enableSuggestions(form);
  enableShortcut(form.elements.q);
}

// Runs before the first paint, so that a chosen theme does not flash; then starts the console.
(() => {
  try {
    const theme = localStorage.getItem("theme");
    if (theme === "light" || theme === "dark") document.documentElement.dataset.theme = theme;
    if (localStorage.getItem("density") === "compact") document.documentElement.dataset.density = "compact";
  } catch {
    // The browser keeps nothing for this page: the system's theme it is.
  }
  const parsed = new Promise((done) => {
    if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", done);
    else done();
  });
  Promise.all([import("/assets/{{js}}"), parsed])
    .then(([app]) => app.default({ module_or_path: "/assets/{{wasm}}" }))
    .catch(async (reason) => {
      await parsed;
      const box = document.getElementById("boot");
      if (!box) throw reason; // it had started: the browser's own log says why it stopped
      box.setAttribute("role", "alert");
      box.textContent = `The console did not start (${reason}). Reload the page, or update the browser.`;
    });
})();

// Work that the first paint of the page does not need, and that would delay it by a tenth of a second.
"use strict";
(() => {
  let hasRun = false;

  // The server writes times in this zone (LocalTime.cs). Without data for the zone it uses the offset.
  function keepTimeZone() {
    const zone = `${-new Date().getTimezoneOffset()}:${Intl.DateTimeFormat().resolvedOptions().timeZone ?? ""}`;
    document.cookie = `webetcd-zone=${zone}; path=${new URL(document.baseURI).pathname}; max-age=31536000; samesite=lax`;
  }

  async function run() {
    if (hasRun) {
      return;
    }
    hasRun = true;

    // The live connection sends the cookie.
    keepTimeZone();
    const styles = document.querySelector("link[rel=stylesheet]");
    if (styles && !getComputedStyle(document.documentElement).getPropertyValue("--text")) {
      await webetcdLoading.addStyles(styles.href);
    }
    // Each script needs the one before it.
    for (const link of document.querySelectorAll("link[data-run]")) {
      if (!await webetcdLoading.addScript(link.href)) {
        return;
      }
    }
  }

  document.addEventListener("DOMContentLoaded", () => {
    requestAnimationFrame(() => setTimeout(run));
    // A page in the background is not painted.
    setTimeout(run, document.hidden ? 0 : 500);
  });
})();

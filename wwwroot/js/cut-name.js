// Marks a name that is too long for its place, so that keys.css cuts its shared pieces instead of its end.
// A name that fits stays one run of text, which the browser can find and copy.
"use strict";
(() => {
  // scrollWidth is rounded, but a fraction of a pixel already causes an ellipsis.
  const overflows = (name) => name.lastElementChild?.getBoundingClientRect().right > name.getBoundingClientRect().right + 0.02;

  const observer = new ResizeObserver((entries) => {
    // All writes come before all reads, so that the layout is computed once.
    const names = entries.map((entry) => entry.target);
    names.forEach((name) => name.removeAttribute("data-cut"));
    names.filter(overflows).forEach((name) => name.setAttribute("data-cut", ""));
  });

  customElements.define("cut-name", class extends HTMLElement {
    connectedCallback() {
      observer.observe(this);
    }

    disconnectedCallback() {
      observer.unobserve(this);
    }
  });
})();

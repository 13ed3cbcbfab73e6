// Keeps typing whole while the node opens or closes a field or a dialog. Keys that are pressed meanwhile would reach the wrong element, and
// the later ones would arrive as a part of the text. So the page ignores all of them, until the user pauses, and says so.
//
// data-awaits       A click waits until the element is gone, or until the selector in this attribute matches.
//                   A link with a selector waits only for that.
// data-answers      Submitting this form waits until the form is gone, or until the node has changed this number. It is not submitted meanwhile.
// data-takes-focus  The element gets the focus once for each number.
"use strict";
(() => {
  const pauseMs = 700;
  const noticeAfterMs = 300;
  // Most actions block no typing, so their notice can come later.
  const slowActionMs = 1500;
  const noticeForMs = 4000;
  // For an answer that never comes.
  const longestWaitMs = 20_000;
  const notice = document.getElementById("waiting");
  const textField = "input:not([type=checkbox], [type=radio]), textarea";
  // Typing there depends on no answer of the node.
  const independent = "#palette *, .find *, .keys__tree *";
  // They change no text, so they work again as soon as the node has answered.
  const moves = /^(Arrow|Page|Home$|End$|Escape$)/;

  let wait = null;
  let ignoredAt = -Infinity;
  let isIgnoring = false;
  // When the last key was pressed, if that key was a character.
  let typedAt = -Infinity;
  let timer = 0;

  const isLive = () => "live" in document.documentElement.dataset;

  function focusRequest() {
    const element = document.querySelector(".panel [data-takes-focus]");
    return element && element.closest(".panel").webetcdFocusRequest !== element.dataset.takesFocus ? element : null;
  }

  // An editor gets the focus only with its script, which changes what keys do.
  function giveFocus() {
    const element = focusRequest();
    if (element && !document.querySelector("code-editor:not(:defined)")) {
      element.closest(".panel").webetcdFocusRequest = element.dataset.takesFocus;
      if (!document.activeElement.matches(textField)) {
        element.focus();
        // Without a wait, as after the palette, the start of the text has gone elsewhere.
        if (element.matches(textField) && performance.now() - typedAt < pauseMs) {
          [isIgnoring, ignoredAt] = [true, typedAt];
        }
      }
    }
  }

  function isWaiting() {
    giveFocus();
    if (wait && ((wait.isOver() && !focusRequest()) || performance.now() - wait.since > longestWaitMs)) {
      wait = null;
    }
    return wait !== null;
  }

  function show() {
    const now = performance.now();
    const isPending = isWaiting();
    const actionSince = webetcdActions.pendingSince();
    const isSlow = (isPending && now - wait.since > noticeAfterMs) || now - (actionSince ?? now) > slowActionMs;
    const hasIgnored = now - ignoredAt < noticeForMs;
    const text = hasIgnored ? "The page was waiting for the node, so it ignored what you typed. Pause, then type it again."
      : isSlow ? "Waiting for the node…" : "";
    if (notice.textContent !== text) {
      notice.textContent = text;
      notice.hidden = !text;
    }
    clearTimeout(timer);
    timer = isPending || hasIgnored || actionSince !== undefined ? setTimeout(show, 100) : 0;
  }

  function until(isOver, form) {
    wait = isLive() && webetcdActions.isConnected() ? { isOver, form, since: performance.now() } : null;
    show();
  }

  // Ignores a key, and those that follow it without a pause.
  function ignore(event) {
    event.preventDefault();
    event.stopImmediatePropagation();
    ignoredAt = performance.now();
    isIgnoring = true;
    show();
  }

  // Other shortcuts, such as F5 and Ctrl+K, belong to the browser or to the frame.
  function isOfPage(event) {
    const { key, altKey } = event;
    const shortcut = webetcdKeyboard.shortcut(event);
    return shortcut
      ? /^([asvxyz]|enter|backspace|delete)$/.test(shortcut)
      : key.length === 1 || /^(Enter|Tab|Backspace|Delete|F2|Dead)$/.test(key) || (moves.test(key) && !altKey);
  }

  const isUnanswered = (form) => Boolean(form) && isWaiting() && wait.form === form;

  // It is dropped without the notice, whose advice to type it again would cause the second write.
  // A submit button that becomes disabled leaves the focus on the body. A held Enter must not confirm the dialog that it has opened.
  const isRepeatedSubmit = ({ key, repeat, target }) => key === "Enter"
    && (isUnanswered(target.matches?.("body, dialog") ? wait?.form : target.form)
      || (repeat && target.matches?.("[data-answers] :is(input, [type=submit]), dialog .button--danger")));

  // The action of a dialog can take long, as a compaction does.
  const closesBusyDialog = ({ key }) => key === "Escape" && isWaiting() && Boolean(wait.form?.closest("dialog"));

  window.addEventListener("keydown", (event) => {
    if (event.key !== "Shift") {
      typedAt = /^\S$/u.test(event.key) && !event.ctrlKey && !event.metaKey ? performance.now() : -Infinity;
    }
    if (!event.key || !isOfPage(event) || event.target.matches?.(independent) || closesBusyDialog(event)) {
      return;
    }
    isIgnoring &&= performance.now() - ignoredAt < pauseMs;
    if (!isIgnoring && isRepeatedSubmit(event)) {
      event.preventDefault();
      event.stopImmediatePropagation();
    } else if (isWaiting() || (isIgnoring && !moves.test(event.key))) {
      ignore(event);
    } else if (isIgnoring) {
      ignoredAt = performance.now();
    }
  }, true);

  // With the pointer, the user chooses a place anew.
  window.addEventListener("pointerdown", () => { [isIgnoring, typedAt] = [false, -Infinity]; }, true);

  window.addEventListener("click", (event) => {
    const control = event.target.closest?.("a[href], button");
    const selector = control?.dataset.awaits;
    if (!control || event.ctrlKey || event.metaKey || event.shiftKey) {
      return;
    }
    if (selector === undefined) {
      // Another page or key takes the place of the awaited one.
      wait = control.href ? null : wait;
    } else if (selector === "") {
      until(() => !control.isConnected);
    } else {
      until(() => document.querySelector(selector) || (!control.href && !control.isConnected));
    }
  }, true);
  window.addEventListener("popstate", () => { wait = null; });
  document.addEventListener("webetcd:down", () => { wait = null; });
  document.addEventListener("webetcd:refused", () => { wait = null; });

  window.addEventListener("submit", (event) => {
    const form = event.target;
    const answers = form.dataset.answers;
    const address = location.href;
    // A form that writes and then opens another address is removed only a round trip after its answer.
    const isLeaving = () => location.href !== address && !form.matches("[role=search]");
    if (isUnanswered(form) && !form.matches("[role=search]")) {
      event.preventDefault();
      event.stopImmediatePropagation();
    } else if (answers !== undefined) {
      until(() => !form.isConnected || (form.dataset.answers !== answers && !isLeaving()), form);
    }
  }, true);

  // A wait ends with the change that ends it, because a later change could hide that one.
  new MutationObserver(isWaiting)
    .observe(document.body, { subtree: true, childList: true, attributeFilter: ["data-takes-focus", "data-intent", "open"] });
  customElements.whenDefined("code-editor").then(giveFocus);

  window.webetcdWait = { until, ignore, isWaiting, show };
})();

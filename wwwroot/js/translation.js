// Lets pages work while the browser translates them, and keeps keys and values from being translated.
"use strict";
(() => {
  // Pages show keys and values in the fixed-width font. The other selectors are places where they have the normal one.
  const userData = [
    ...[...document.styleSheets].flatMap(rulesOf).filter((rule) => rule.selectorText && rule.style.cssText.includes("var(--mono)")).map((rule) => rule.selectorText),
    "textarea", ".trail", ".crumbs", ".menu__title", ".panel__title", ".palette__title",
  ].join();

  function rulesOf(sheet) {
    try {
      return [...sheet.cssRules];
    } catch {
      // A style sheet of a browser extension.
      return [];
    }
  }

  function protect(root) {
    for (const element of [...(root.matches(userData) ? [root] : []), ...root.querySelectorAll(userData)]) {
      element.translate = false;
    }
  }

  // Chrome and Edge replace a text node by a font element. Blazor keeps using that text node: it fails to remove it, and updates are lost.
  // So the text node is put back, empty, in front of its translation. The translation is removed when Blazor changes or removes the node.
  const translations = new WeakMap();
  const originals = new WeakMap();
  const isFont = (node) => node?.nodeName === "FONT";
  const isText = (node) => node.nodeType === Node.TEXT_NODE;

  function putBack(text, record, fonts) {
    const font = [...record.addedNodes, record.previousSibling, record.nextSibling, ...fonts].find((node) => fonts.has(node));
    fonts.delete(font);
    translations.set(text, font);
    if (font) {
      originals.set(font, { text, data: text.data });
    }
    text.data = "";
    record.target.insertBefore(text, font ?? (record.nextSibling?.parentNode === record.target ? record.nextSibling : null));
  }

  function dropTranslation(text) {
    translations.get(text)?.remove();
    translations.delete(text);
  }

  // The user has chosen to see the original. The browser puts the same text node or a copy in place of the translation.
  function showOriginal(font, record) {
    const { text, data } = originals.get(font);
    if (translations.get(text) === font) {
      translations.delete(text);
      text.data = data;
      [...record.addedNodes].filter((node) => node !== text && isText(node)).forEach((copy) => copy.remove());
    }
  }

  const changes = new MutationObserver((records) => {
    // Pages have no font elements of their own.
    const newFonts = new Map();
    for (const record of records) {
      for (const node of record.addedNodes) {
        if (isFont(node) && node.parentNode === record.target) {
          newFonts.set(record.target, (newFonts.get(record.target) ?? new Set()).add(node));
        } else if (node.nodeType === Node.ELEMENT_NODE) {
          protect(node);
        }
      }
    }
    for (const record of records) {
      if (record.type === "characterData") {
        dropTranslation(record.target);
      }
      for (const node of [...record.removedNodes].filter((removed) => !removed.parentNode)) {
        if (originals.has(node)) {
          showOriginal(node, record);
        } else if (isText(node) && newFonts.has(record.target)) {
          putBack(node, record, newFonts.get(record.target));
        } else {
          dropTranslation(node);
        }
      }
    }
    // The changes above need no answer.
    changes.takeRecords();
  });

  protect(document.body);
  changes.observe(document.body, { childList: true, characterData: true, subtree: true });
})();

// SPDX-License-Identifier: GPL-2.0-or-later
document.addEventListener("DOMContentLoaded", () => {
  // The search lists design decisions after all other pages. displayResults belongs to the search of MkDocs.
  const display = window.displayResults;
  const isDecision = (result) => result.location.startsWith("adr/");
  window.displayResults = (results) => display(results.sort((a, b) => isDecision(a) - isDecision(b)));

  // Each cell gets the heading of its column, which site.css shows on a narrow screen.
  for (const cell of document.querySelectorAll("thead + tbody td"))
    cell.dataset.label = cell.closest("table").rows[0].cells[cell.cellIndex].textContent;

  // Debian 12's MkDocs lacks the theme's scripts that style the tables and open the menu on a phone.
  if (window.jQuery) return;
  for (const table of document.querySelectorAll("table")) table.classList.add("docutils");
  document.querySelector("[data-toggle=wy-nav-top]").addEventListener("click", () => {
    for (const part of document.querySelectorAll("[data-toggle=wy-nav-shift]")) part.classList.toggle("shift");
  });
});

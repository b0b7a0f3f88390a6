// Forwards a former address of the manual. The page has a link for itself and one for each section that moved.

const section = document.getElementById(location.hash.slice(1));
const target = new URL((section instanceof HTMLAnchorElement ? section : document.links[0]!).href);
target.hash ||= section ? "" : location.hash;
target.search = location.search;
location.replace(target);

export {};

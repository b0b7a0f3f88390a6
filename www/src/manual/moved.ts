// Redirects from a former URL of the manual. The page contains one link to its new location, and one link for each
// section that moved elsewhere.

const section = document.getElementById(location.hash.slice(1));
const target = new URL((section instanceof HTMLAnchorElement ? section : document.links[0]!).href);
target.hash ||= section ? "" : location.hash;
target.search = location.search;
location.replace(target);

export {};

// Shows the folder that `tabraft lab serve` serves, in place of the stored work.

import { at } from "../../ui/site";
import { servePlan } from "../../membership/disclosure";
import { follow } from "./follow";
import type { Folder } from "./folder-json";
import type { Workspace } from "./workspace";

/** Reports whether this page displays such a folder. */
export function showsFolder(): boolean {
  return location.search === "?folder";
}

/** Resolves once the folder's files are shown. `reloaded` is called then, and whenever they change. */
export function followFolder(workspace: Workspace, reloaded: () => void): Promise<void> {
  const { notices } = workspace;
  const { files, gaps } = workspace.model;
  return new Promise((resolve) => {
    void follow<Folder>(at("lab/files"), (now) => {
      if (!now || now.problem) {
        notices.say(now ? now.problem : "The lab's server is not responding. Is tabraft lab serve still running?");
        return;
      }
      const isFirst = workspace.folder === "";
      workspace.folder = now.folder;
      servePlan(now.tells ?? []);
      files.replace(now.files, files.open, true);
      notices.say(`Showing the files in ${now.folder}. Edit them in your own editor: every save is compiled here.`);
      if (isFirst) void gaps.checkOpened(now.files);
      resolve();
      reloaded();
    });
  });
}

// Exports the student's files as a file or as a link.

import { copyWhenReady } from "../../ui/clipboard";
import { download } from "../../ui/dom";
import { at } from "../../ui/site";
import { pack, savedFileName } from "../../coursework/archive";
import type { Workspace } from "./workspace";

export function saveAsFile({ archive, notices }: Workspace): void {
  download(savedFileName, archive, "text/plain");
  notices.say(
    `Saved. Drop ${savedFileName} on this page to continue elsewhere, or run: tabraft lab run ${savedFileName}`,
    true,
  );
}

/** Copies a link to all files. `run` adds a test and its seed to the link, as in "test=Backup2B&seed=3&". */
export async function copyLink({ model: { files, gaps }, notices }: Workspace, run = ""): Promise<void> {
  const known = gaps.unmarked.length > 0 ? `known=${gaps.unmarked.join(",")}&` : "";
  const link = pack(files.list).then((work) => `${at("lab/")}#${run}${known}work=${work}`);
  const held = run ? "your files, this test and its seed" : "all of your files";
  if (await copyWhenReady(link))
    notices.say(`The link is copied. It contains ${held} (${(await link).length} characters).`, true);
  else notices.say("This browser does not allow copying. Save your work as a file instead.");
}

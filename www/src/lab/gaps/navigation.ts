// Takes the student to a gap, a part or a service. It adds a service's files if necessary, but replaces none.

import { Emitter } from "../../ui/emitter";
import { folderOfGap, guidedServices } from "../../coursework/services";
import type { Workspace } from "../workspace/workspace";

export class Navigation {
  /** Emitted with a service's folder when the student first comes to it, and has answered none of its gaps. */
  readonly needsIntroduction = new Emitter<string>();
  #introduced = new Set<string>();

  constructor(readonly workspace: Workspace) {}

  /** Resumes a service, or goes to one of its gaps. */
  async openService(folder: string, gap?: number): Promise<void> {
    const { files, gaps } = this.workspace.model;
    if (!files.present.includes(folder) && !files.readOnly) await this.workspace.addService(folder);
    if (gap) gaps.go(gap);
    else gaps.resume(folder);
    const steps = gaps.stepsIn(folder);
    if (steps.length === 0 || steps.some(({ answered }) => answered) || this.#introduced.has(folder)) return;
    this.#introduced.add(folder);
    this.needsIntroduction.emit(folder);
  }

  /** Follows the lab's links to a gap (#gap=12) or to a part (#part=E). */
  async goTo(gap: number, part: string | undefined): Promise<void> {
    const { lab, model, notices } = this.workspace;
    const { gaps, debug } = model;
    const folder = guidedServices(lab.services).find((service) => service.part === part)?.folder;
    if ((gap > 0 || part) && debug.active) debug.close();
    if (folder) await this.openService(folder);
    else if (folderOfGap(lab.services, gap)) await this.openService(folderOfGap(lab.services, gap), gap);
    else if (gaps.stepsIn("").some(({ number }) => number === gap)) gaps.go(gap);
    else if (gap > 0) notices.say(`Your Raft has no gap ${gap}, so continue with your own code.`, true);
    else if (part) gaps.goToPart(part);
  }
}

// A computer that students of both classes use in turn, as do guests. They answer its questions truthfully, or not at
// all, and leave their tabs open. Those tabs learn late of each other's writes, and go on with what they had begun.
//
// It keeps its own record of who has done what, and checks this over the whole history: each piece of work is seen by,
// and credited to, only the person who was chosen when it was made, and none is lost.

import assert from "node:assert/strict";

import type { Student } from "../../../src/class/model/board";
import { arrive, asGuest, leaveClass, newcomer, nextQuestion, signOut } from "../../../src/class/student/enrollment";
import type { Answers, Question } from "../../../src/class/student/enrollment";
import { nameOf, recordProgressOf } from "../../../src/class/student/memberships";
import { classesOf, hasUnsentWork } from "../../../src/class/student/unsent";
import { recordProgress } from "../../../src/lab/gaps/progress";
import type { Store } from "../../../src/lab/workspace/work-store";
import type { Workspace } from "../../../src/lab/workspace/workspace";
import { classOf, currentPerson, forgetChoice, pagePerson } from "../../../src/membership/person";
import { deleteRemovedData, removePerson } from "../../../src/membership/removal";
import { countCorrect, readResult, type Result } from "../../../src/membership/result";
import { noteLesson, progress } from "../../../src/ui/progress";
import { Browser, later, storeInMemory } from "./browsers";
import { paperInStorage, sections, StudentTab, type Lecture, type Section } from "./lecture";
import { newWorkspace } from "./small-lab";

const [monday, tuesday] = sections as [Section, Section];
const visits = [
  { name: "Cleo", section: monday },
  { name: "Dan", section: monday },
  { name: "Eve", section: tuesday },
  { name: "Fay", section: monday },
  { name: "Fay", section: tuesday },
];

/** A transaction takes so long that a page often closes during one. */
const slowStore: Store = {
  ...storeInMemory,
  update: (change) => new Promise((done) => setTimeout(done, 4000)).then(() => storeInMemory.update(change)),
};

/** Somebody who can be chosen at the computer. A guest has no name, and gets that of a newcomer who claims the work. */
class Account {
  name = "";
  section: Section | undefined;
  isRemoved = false;
}

/** A lesson or a file. Each is done only once, so whoever has it shows whose work it is. */
interface Work {
  account: Account;
  /** Who has really done it. For a guest's work, that differs from the account's name. */
  author: string;
  /** The class whose board must get it. */
  section: Section | undefined;
}

class SharedTab extends StudentTab {
  /** Who was chosen when the page was loaded, unless the page still asks that. */
  account: Account | undefined;
  author = "";
  lab: Workspace | undefined;
  /** Whether another tab has done work for the same account, of which this one has not heard. */
  lacksOwnWork = false;

  override reload(): void {
    super.reload();
    [this.lab, this.lacksOwnWork] = [undefined, false];
    this.run(deleteRemovedData);
  }

  /** Runs a function once the lab is open. */
  inLab(action: (lab: Workspace) => void): void {
    later(this.page, 0, async () => {
      const lab = this.lab ?? newWorkspace(slowStore);
      if (!this.lab) await lab.open().then(() => recordProgress(lab.model));
      action((this.lab = lab));
    });
  }

  get visibleWork(): string[] {
    const files = this.lab?.model.files.list.map(({ name }) => name).filter((name) => name !== "raft.go") ?? [];
    return [...this.run(() => progress().lessons).map((lesson) => `lesson ${lesson}`), ...files];
  }
}

export class SharedComputer {
  /** Somebody is at the first tab. The others are left over, and may belong to anybody. */
  readonly tabs: SharedTab[];
  readonly #browser = new Browser();
  #accounts: Account[] = [];
  #guest = new Account();
  /** What has really happened: whose each row, paper and piece of work is, and each version of a paper. */
  #rows = new Map<string, Account>();
  #papers = new Map<number | undefined, Account>();
  #work = new Map<string, Work>();
  #versions: { account: Account; section: Section; result: Result }[] = [];
  #count = 0;

  constructor(
    readonly lecture: Lecture,
    readonly pick: <T>(all: readonly T[]) => T,
  ) {
    this.tabs = [0, 1, 2].map(() => new SharedTab(lecture, this.#browser));
    for (const tab of this.tabs) {
      tab.tookPaper.on(() => this.checkBrowser());
      tab.reload();
      [tab.account, tab.author] = [this.#guest, "a stranger"];
    }
  }

  step(): void {
    const [tab, ...others] = this.tabs as [SharedTab, ...SharedTab[]];
    for (const other of others) this.#browser.makeLate(other.page);
    const { name, section } = this.pick(visits);
    const answer = () => tab.answerOne(this.pick([0, 1, 2, 3, 4, 5, 6, 7]));
    const ofAnybody = [
      () => this.#arrive(name, section),
      () => this.#arrive(name, section),
      () => this.#arrive(name, section, "declines"),
      () => this.#arrive(name, undefined),
      () => this.#walkAway(section),
      () => this.#doWork(tab),
      () => this.#doWork(tab),
      () => this.#doWork(this.pick(others)),
    ];
    const ofStudent = [
      () => this.#goAway(this.pick(["signs out", "leaves the class", "removes the work"] as const)),
      () => (tab.takeNewPaper(), answer()),
      () => (tab.takeNewPaper(), answer()),
      () => tab.handIn(),
      () => this.tabs.forEach((one) => (one.isOnline = !others.at(-1)!.isOnline)),
      () => tab.reload(),
    ];
    this.pick([...ofAnybody, ...(tab.account?.section ? ofStudent : [])])();
    for (const other of this.tabs.slice(1)) this.#catchUp(other, this.pick([0, 0, 0, 0.3, 0.7, 1]));
  }

  /** Delivers some of the other tabs' writes. A page reloads when it learns that its person or class has changed. */
  #catchUp(tab: SharedTab, share: number): void {
    if (share === 0) return;
    this.#browser.catchUp(tab.page, share);
    if (share === 1) tab.lacksOwnWork = false;
    const code = tab.student?.section.code ?? "";
    if (tab.account && tab.run(() => currentPerson() === pagePerson() && classOf() === code)) return tab.notifyStored();
    if (!tab.account) return;
    tab.run(forgetChoice); // otherwise this record would have to know who was chosen in the tab before
    tab.reload();
    tab.account = undefined;
  }

  /** Opens a new page, in place of the oldest one. */
  #newPage(): SharedTab {
    const tab = this.tabs.pop()!;
    this.#browser.makeLate(this.tabs[0]!.page);
    this.tabs.unshift(tab);
    tab.run(forgetChoice);
    tab.reload();
    tab.account = undefined;
    return tab;
  }

  /** Somebody opens a class's link, and goes away without an answer. */
  #walkAway({ publicKey }: Section): void {
    const tab = this.#newPage();
    const before = JSON.stringify(this.#browser.localStorage);
    tab.run(() => nextQuestion({ teacher: publicKey }, {}));
    assert.equal(JSON.stringify(this.#browser.localStorage), before, "a question has changed the storage");
  }

  /** Somebody opens the link of a class, or without one a bookmark. */
  #arrive(name: string, section: Section | undefined, reaction: "joins" | "declines" = "joins"): void {
    const tab = this.#newPage();
    const invitation = section && { teacher: section.publicKey };
    let account = this.#accounts.find((one) => one.name === name && !one.isRemoved);
    const guestsWork = [...this.#work.values()].filter((work) => work.account === this.#guest);
    const claims = guestsWork.every(({ author }) => author === name);
    const answerTo = (question: Question): Answers => {
      if (question.about === "class") return { joins: reaction === "joins" };
      if (!account && (!section || reaction === "declines")) return asGuest();
      if (question.about === "work") return { claims };
      const own = question.people.filter((person) => nameOf(person) === name);
      assert.equal(own.length, Number(account !== undefined), "a student is not offered exactly once");
      return { who: own[0]?.id ?? newcomer };
    };
    const answers: Answers = {};
    tab.run(() => {
      for (let question; (question = nextQuestion(invitation, answers));) Object.assign(answers, answerTo(question));
      assert.ok(arrive(invitation, answers));
    });
    const joins = section !== undefined && answers.joins !== false;
    if (joins && !account) {
      account = answers.claims === false ? new Account() : this.#guest;
      if (account === this.#guest) {
        assert.ok(claims, "a newcomer has got a guest's work without a question");
        this.#guest = new Account();
      }
      account.name = name;
      this.#accounts.push(account);
    }
    [tab.account, tab.author] = [account ?? this.#guest, name];
    if (joins) account!.section = section;
    tab.reload();
    assert.equal(tab.student?.section, tab.account.section, "the page is in another class than was chosen");
    if (!tab.student) return;
    if (tab.run(({ member }) => member.membership!.unnamed)) tab.rename(name);
    assert.equal(this.#rows.get(tab.student.id) ?? account, account, "a student has taken over another's row");
    this.#rows.set(tab.student.id, account!);
  }

  #goAway(way: "signs out" | "leaves the class" | "removes the work"): void {
    const tab = this.tabs[0]!;
    const account = tab.account!;
    tab.run(() => {
      const id = pagePerson();
      recordProgressOf(id);
      if (way === "leaves the class") {
        leaveClass(id);
        account.section = undefined;
      } else if (way === "removes the work" && !classesOf(id).some((code) => hasUnsentWork(code, id))) {
        account.isRemoved = removePerson(id);
      } else signOut();
    });
    tab.reload();
    [tab.account, tab.author] = [this.#guest, "a stranger"];
  }

  /** Finishes a lesson or writes a file. Nobody works in two tabs within the time that a write takes to reach them. */
  #doWork(tab: SharedTab): void {
    const { account, author } = tab;
    if (!account || tab.lacksOwnWork) return;
    const number = ++this.#count;
    // A tab that has not heard of a change of class reports to the old one, and may be too late for both.
    const section = tab.student?.section === account.section ? account.section : undefined;
    for (const other of this.tabs) other.lacksOwnWork ||= other !== tab && other.account === account;
    if (this.pick([true, false])) {
      this.#work.set(`lesson ${number}`, { account, author, section });
      tab.run(() => noteLesson(number, { done: true }));
      return;
    }
    tab.inLab(({ model }) => {
      this.#work.set(`file${number}.go`, { account, author, section: undefined });
      model.files.write(`file${number}.go`, "package raft\n");
    });
  }

  #assertOwner(account: Account, ids: readonly string[], complaint: string): void {
    for (const id of ids) assert.equal(this.#work.get(id)!.account, account, `${complaint}: ${id}`);
  }

  /** Checks what each tab shows, and notes the papers. */
  checkBrowser(): void {
    for (const tab of this.tabs) {
      const { account, student } = tab;
      if (!account) continue;
      this.#assertOwner(account, tab.visibleWork, "a page shows another person's work");
      const [paper, result] = tab.run(() => [paperInStorage(), readResult(progress().quizResult)] as const);
      if (paper && !this.#papers.has(paper.id)) this.#papers.set(paper.id, account);
      if (paper) assert.equal(this.#papers.get(paper.id), account, "a page shows another person's paper");
      const isInClass = student && tab === this.tabs[0] && student.section === account.section;
      if (result && isInClass) this.#versions.push({ account, section: student.section, result });
    }
  }

  /** Checks that no row has another student's work. */
  checkBoard(people: readonly Student[]): void {
    for (const row of people) {
      const account = this.#rows.get(row.id);
      if (!account) continue;
      const lessons = row.lessons.map((lesson) => `lesson ${lesson}`);
      this.#assertOwner(account, lessons, "a row has another student's work");
      for (const { paper } of Object.values(row.results))
        assert.equal(this.#papers.get(paper), account, "a row has another student's paper");
    }
  }

  /** A new student of each class comes while the teacher's pages are open. Then everybody looks for their work. */
  async settle(): Promise<void> {
    await this.lecture.wait(60_000);
    for (const tab of this.tabs) tab.isOnline = true;
    for (const tab of this.tabs.slice(1)) this.#catchUp(tab, 1);
    for (const section of sections) {
      this.#arrive(`the last of ${section.code}`, section);
      this.lecture.deliverAll();
      this.checkBrowser();
    }
    for (const tab of this.tabs) tab.isOnline = false;
    for (const account of [...this.#accounts.filter(({ isRemoved }) => !isRemoved), this.#guest]) {
      this.#arrive(account.name, undefined);
      const tab = this.tabs[0]!;
      tab.inLab(() => undefined);
      await this.lecture.wait(60_000);
      const own = [...this.#work].filter(([, work]) => work.account === account).map(([id]) => id);
      assert.deepEqual(tab.visibleWork.sort(), own.sort(), `${account.name || "the guest"} has lost work`);
    }
    const stored = JSON.stringify([this.#browser.localStorage, [...this.#browser.databases]]);
    for (const [id, { account }] of this.#work)
      assert.ok(!account.isRemoved || !stored.includes(id), "the code of a removed person is still stored");
  }

  /** Checks that all work that was done in a class is on its student's row. */
  checkNothingIsMissing(section: Section, people: readonly Student[], quizzes: readonly string[]): void {
    const rowOf = (account: Account) => {
      const rows = people.filter(({ id }) => this.#rows.get(id) === account);
      assert.equal(rows.length, 1, `${account.name} has ${rows.length} rows`);
      return rows[0]!;
    };
    for (const [id, { account }] of [...this.#work].filter(
      ([, one]) => one.section === section && !one.account.isRemoved,
    ))
      assert.ok(rowOf(account).lessons.includes(Number(id.split(" ")[1])), `${id} has not reached the teacher`);
    for (const { account, result } of this.#versions.filter((one) => one.section === section && one.result.test)) {
      assert.ok(quizzes.includes(result.test), "a student has the paper of another class");
      const mark = rowOf(account).results[result.test];
      assert.ok((mark ? countCorrect(mark) : 0) >= countCorrect(result), "a paper has not reached the teacher");
    }
  }
}

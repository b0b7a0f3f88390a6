// The types of what a student's browser stores about its class.

/**
 * A timestamp, in milliseconds since 1970 on the teacher's clock, and a value. A key's timestamps never decrease, so
 * they stay in the future after a clock that was ahead is corrected. `time` then says when the value was written.
 */
export type Fact = readonly [at: number, value: string, time?: number];

export type Facts = Readonly<Record<string, Fact>>;

/** The state that a browser stores for a person in a class. */
export interface Membership {
  /** The teacher's public key, from the link. */
  key: string;
  /** The student's private key, which is the student's identity. The name is only a label. */
  secret: string;
  facts: Facts;
  /** This browser's papers in its latest quizzes (marks.ts), so that the next quiz cannot displace an unsent one. */
  papers?: Facts;
  /**
   * The value that this browser last reported for each key. It can differ from `facts`, because another of the
   * student's devices may have reported a newer value.
   */
  noted: Record<string, string>;
  /** The teacher's clock minus ours, in milliseconds, once it is known. */
  ahead?: number;
  /** The timestamp of the last navigation command that this browser followed. */
  followed: number;
  /**
   * The teacher's disclosure Plan as JSON (membership/disclosure.ts). The plan is stored so that it still applies while
   * the teacher is offline.
   */
  tells?: string;
  /** The current quiz, a Quiz as JSON (quiz.ts). */
  exam?: string;
  /** The facts behind `tells` and `exam`, so that a teacher's page with an older copy cannot take them back. */
  said?: Facts;
  /** See TeacherMessage.counted. */
  counted?: string;
  /** See TeacherMessage.seat. */
  seat?: number;
  /** The room of the class's cluster, if the teacher's last navigation command sent the student to that room. */
  room?: string;
  /** True from joining until the student has entered a name, or has chosen to keep the generated one. */
  unnamed?: boolean;
  /** The latest quiz result that the teacher has confirmed. */
  delivered?: string;
}

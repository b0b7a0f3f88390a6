// What of a diagram is visible.

/** The column of a client. Only a wide one has texts. */
export interface Lane {
  client: number;
  x: number;
  width: number;
  wide: boolean;
}

/** The visible part of the diagram, and how to paint it. */
export interface View {
  width: number;
  height: number;
  /** Position of the upper edge in the diagram. */
  top: number;
  /** Position of the first column, and width of each column. */
  left: number;
  column: number;
  /** The columns of the clients, left of the servers. */
  lanes: readonly Lane[];
  playhead: number;
  end: number;
  /** True if everything after the playhead is paler. */
  pale: boolean;
  /** Places of the events that show why a rule was broken. */
  proof: ReadonlySet<number>;
}

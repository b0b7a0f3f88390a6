// The viewport of a diagram.

/** A client's lane. Only wide lanes have labels. */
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
  /** The indexes of the events that prove a violation. */
  proof: ReadonlySet<number>;
}

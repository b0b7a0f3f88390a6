/** The part of the lab's <code-editor> that the class's script reads. */
export interface EditorElement extends HTMLElement {
  /** True if the files cannot be edited here. */
  readonly readOnly: boolean;
}

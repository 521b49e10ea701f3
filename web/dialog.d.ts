// Types of the functions in dialog.js that type-checked modules use.
export function copy(text: string): Promise<void>;
export function dialog(title: string, content: Node, buttons?: [string, () => unknown, string?][]): HTMLDialogElement;

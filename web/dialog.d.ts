// Types of the functions in dialog.js that type-checked modules use.
import type { Child } from "./elements.js";

export function copy(text: string): Promise<void>;
export function dialog(title: Child, content: Child, buttons?: [string, () => unknown, string?][]): HTMLDialogElement;

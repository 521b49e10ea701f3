// Types of the functions in elements.js that type-checked modules use.
export type Child = Node | string | false | null | undefined | Child[];
export type Attributes = Record<string, string | number | boolean | null | undefined | ((event: Event) => unknown)>;

export function h<Name extends keyof HTMLElementTagNameMap>(name: Name, attributes?: Attributes, ...children: Child[]): HTMLElementTagNameMap[Name];
export function h(name: string, attributes?: Attributes, ...children: Child[]): HTMLElement;
export function say(text: string): HTMLElement;
export function button(text: Child, run: () => unknown, kind?: string): HTMLButtonElement;
export function notice(text: string): void;

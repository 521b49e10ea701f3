// Types of the functions in elements.js that type-checked modules use.
export type Child = Node | string | false | null | undefined | Child[];
export type Attributes = Record<string, string | number | boolean | null | undefined | ((event: Event) => unknown)>;

export function h<Name extends keyof HTMLElementTagNameMap>(name: Name, attributes?: Attributes, ...children: Child[]): HTMLElementTagNameMap[Name];
export function h(name: string, attributes?: Attributes, ...children: Child[]): HTMLElement;
export function s(name: string, attributes?: Attributes, ...children: Child[]): SVGElement;
export function say(text: string): HTMLElement;
export function prose(text: string): (Node | string)[];
export function icon(name: string): SVGElement;
export function link(to: string, attributes: Attributes, ...text: Child[]): HTMLAnchorElement;
export function button(text: Child, run: () => unknown, kind?: string): HTMLButtonElement;
export function heading(title: Child, lead?: Child, ...actions: Child[]): HTMLElement;
export function choice<Value>(name: string, legend: string, options: [Value, string][], chosen: Value, change: (value: Value) => unknown): HTMLFieldSetElement;
export function tabbed(tabs: Record<string, () => Node>): HTMLElement;
export function notice(text: string): void;
export function remember(name: string, value?: unknown): unknown;
export function download(name: string, text: string): void;

// SPDX-License-Identifier: GPL-2.0-or-later
// The types of the parts of Preact 8 that the page uses. Debian's package has none that the strict mode accepts.
// There is no `style` attribute, because the content security policy of the server blocks it.

declare module "preact" {
  export type Child = JSX.Element | string | number | boolean | null | undefined | Child[];

  export abstract class Component<P = {}, S = {}> {
    constructor(props: P);
    props: Readonly<P & {children?: Child}>;
    state: Readonly<S>;
    setState(change: Partial<S>): void;
    componentDidMount?(): void;
    componentDidUpdate?(before: Readonly<P>): void;
    componentWillUnmount?(): void;
    abstract render(): JSX.Element | null;
  }

  export function h(tag: unknown, attributes: object | null, ...children: Child[]): JSX.Element;
  export function render(element: JSX.Element, parent: Element): void;
}

declare namespace JSX {
  interface Element {
    nodeName: unknown;
  }
  interface ElementClass {
    render(): Element | null;
  }
  interface ElementAttributesProperty {
    props: {};
  }
  interface ElementChildrenAttribute {
    children: {};
  }
  interface IntrinsicAttributes {
    key?: string | number;
  }

  interface Attributes {
    children?: import("preact").Child;
    key?: string | number;
    ref?: (element: any) => void;
    class?: string;
    id?: string;
    role?: string;
    title?: string;
    tabIndex?: number;
    onClick?: (event: MouseEvent) => void;
    onKeyDown?: (event: KeyboardEvent) => void;
    onPointerDown?: (event: PointerEvent) => void;
    onPointerMove?: (event: PointerEvent) => void;
    onPointerLeave?: (event: PointerEvent) => void;
    onFocus?: (event: FocusEvent) => void;
    onBlur?: (event: FocusEvent) => void;
  }
  interface ButtonAttributes extends Attributes {
    type: "button" | "submit";
    disabled?: boolean;
  }
  interface InputAttributes extends Attributes {
    name: string;
    type?: string;
    autocomplete?: string;
    autocapitalize?: string;
    spellcheck?: boolean;
    required?: boolean;
  }
  interface FormAttributes extends Attributes {
    onSubmit: (event: Event) => void;
  }
  interface DialogAttributes extends Attributes {
    onClose: () => void;
  }
  interface TimeAttributes extends Attributes {
    dateTime: string;
  }
  interface SvgAttributes extends Attributes {
    [presentation: string]: unknown;
    style?: never;
  }

  interface IntrinsicElements {
    button: ButtonAttributes;
    input: InputAttributes;
    form: FormAttributes;
    dialog: DialogAttributes;
    time: TimeAttributes;
    svg: SvgAttributes;
    path: SvgAttributes;
    rect: SvgAttributes;
    line: SvgAttributes;
    text: SvgAttributes;
    [plain: string]: Attributes;
  }
}

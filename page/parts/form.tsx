// Forms with named text fields.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Parent } from "./basics.tsx";

interface Bound {
  readonly value: string;
  readonly set: (value: string) => void;
}

/** Spaces, and the invisible characters that a copy picks up, at either end. */
const PADDING =
  /^[\s\u200b-\u200f\u2060]+|(?<![\s\u200b-\u200f\u2060])[\s\u200b-\u200f\u2060]+$/g;

export function trimmed(text: string): string {
  return text.replaceAll(PADDING, "");
}

/**
 * A form's values, and a function that binds a field to one of them.
 *
 * @param exact The fields whose text is not trimmed: keys, values and passwords.
 */
export function useFields<T extends Record<string, string>>(
  first: T,
  onChange = () => {},
  exact: readonly (keyof T)[] = [],
): [T, (name: keyof T) => Bound] {
  const [values, setValues] = useState(first);
  const clean = Object.entries(values).map((
    [name, text],
  ) => [name, exact.includes(name) ? text : trimmed(text)]);
  return [Object.fromEntries(clean), (name) => ({
    value: values[name],
    set: (value) => {
      setValues((before) => ({ ...before, [name]: value }));
      onChange();
    },
  })];
}

export function Form({ onSubmit, children }: Parent & { onSubmit(): void }) {
  const submit = (event: Event) => {
    event.preventDefault();
    onSubmit();
  };
  return <form onSubmit={submit} onKeyDown={ignoreHeldEnter}>{children}</form>;
}

function ignoreHeldEnter(event: KeyboardEvent): void {
  const isText = event.target instanceof HTMLTextAreaElement;
  if (event.key === "Enter" && event.repeat && !isText) event.preventDefault();
}

/** A button for a change, which ignores the second click of a double-click. Without `onPress`, it submits its form. */
export function Button(
  { tone, disabled, onPress, children }: Parent & {
    tone?: string;
    disabled?: boolean;
    onPress?: () => void;
  },
) {
  return (
    <button
      type={onPress ? "button" : "submit"}
      class={tone}
      disabled={disabled}
      onClick={(event) =>
        event.detail > 1 ? event.preventDefault() : onPress?.()}
      onKeyDown={ignoreHeldEnter}
    >
      {children}
    </button>
  );
}

type InputProps =
  & Pick<
    JSX.IntrinsicElements["input"],
    "placeholder" | "required" | "autocomplete" | "pattern"
  >
  & ({ type: "password" } | { type?: never; list?: never } | { list: string });

export function Field(
  { label, size, set, ...input }: Bound & InputProps & {
    label: string;
    size?: "narrow" | "wide";
  },
) {
  return (
    <label class={`field ${size ?? ""}`}>
      {label}
      <input
        spellcheck={false}
        autocomplete="off"
        {...input}
        onInput={(event) => set(event.currentTarget.value)}
      />
    </label>
  );
}

export function TextArea(
  { label, set, ...input }: Bound & {
    label: string;
    rows: number;
    placeholder?: string;
  },
) {
  return (
    <label class="field wide">
      {label}
      <textarea
        aria-label={label}
        spellcheck={false}
        {...input}
        onInput={(event) => set(event.currentTarget.value)}
      />
    </label>
  );
}

/** @param props.of Each value with its label. */
export function Choice(
  { label, of, value, set }: Bound & {
    label: string;
    of: readonly (readonly [string, string])[];
  },
) {
  return (
    <label class="field">
      {label}
      <select
        aria-label={label}
        value={value}
        onChange={(event) => set(event.currentTarget.value)}
      >
        {of.map(([value, name]) => (
          <option key={value} value={value}>{name}</option>
        ))}
      </select>
    </label>
  );
}

export function Check({ label, value, set }: Bound & { label: string }) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={value !== ""}
        onChange={(event) => set(event.currentTarget.checked ? "yes" : "")}
      />
      {label}
    </label>
  );
}

// New passwords. They stay on every screen until the user dismisses them, also on the login form,
// because a new password ends its user's session.

import { useLayoutEffect, useState } from "preact/hooks";
import { visible } from "../format.ts";
import { CopyButton } from "./command_line.tsx";

export interface NewPassword {
  readonly user: string;
  readonly password: string;
}

const PASSWORD_SET = "kq-password-set";

export function showPassword(detail: NewPassword): void {
  dispatchEvent(new CustomEvent(PASSWORD_SET, { detail }));
}

export function NewPasswords() {
  const [all, setAll] = useState<readonly NewPassword[]>([]);
  const without = (name: string) => (before: readonly NewPassword[]) =>
    before.filter(({ user }) => user !== name);
  useLayoutEffect(() => {
    const add = (event: Event) => {
      const { detail } = event as CustomEvent<NewPassword>;
      setAll((before) => [...without(detail.user)(before), detail]);
    };
    addEventListener(PASSWORD_SET, add);
    return () => removeEventListener(PASSWORD_SET, add);
  }, []);
  if (all.length === 0) return null;
  return (
    <section class="passwords" aria-label="New passwords">
      {all.map(({ user, password }) => (
        <p key={user} role="status">
          The password of {visible(user)} is shown only once:{" "}
          <code>{password}</code>
          <CopyButton text={password} />
          <button type="button" onClick={() => setAll(without(user))}>
            I have saved it
          </button>
        </p>
      ))}
    </section>
  );
}

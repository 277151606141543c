// New passwords. They stay on every screen until the user who set them dismisses them or logs out.
// The login form shows only a user's own new password, because that password has ended the session.

import { useLayoutEffect, useState } from "preact/hooks";
import type { Visit } from "../../core/broker/features/console/call.ts";
import { SESSION_CHANGED } from "../api.ts";
import { visible } from "../format.ts";
import { CopyButton } from "./command_line.tsx";

export interface NewPassword {
  readonly user: string;
  readonly password: string;
}

interface Unsaved extends NewPassword {
  /** `null` without a login. */
  readonly setBy: string | null;
}

let unsaved: readonly Unsaved[] = [];
let redraw = (): void => {};

function keep(isKept: (each: Unsaved) => boolean): void {
  unsaved = unsaved.filter(isKept);
  redraw();
}

addEventListener(SESSION_CHANGED, (event) => {
  if ((event as CustomEvent).detail === "logout") keep(() => false);
});
addEventListener("beforeunload", (event) => {
  if (unsaved.length > 0) event.preventDefault();
});

export function showPassword(added: Unsaved): void {
  unsaved = [...unsaved.filter(({ user }) => user !== added.user), added];
  redraw();
}

/** Asks the user if there are unsaved passwords. */
export function mayDiscardPasswords(): boolean {
  return unsaved.length === 0 ||
    confirm(
      "The new passwords on this page cannot be shown again. Log out anyway?",
    );
}

export function NewPasswords({ visit }: { visit: Visit | null }) {
  const [, setDrawn] = useState(unsaved);
  redraw = () => setDrawn(unsaved);
  useLayoutEffect(() => {
    if (visit?.user) keep(({ setBy }) => setBy === visit.user);
  }, [visit?.user]);
  const shown = unsaved.filter(({ user, setBy }) =>
    setBy === user && !visit?.user || setBy === visit?.user
  );
  if (shown.length === 0) return null;
  return (
    <section class="passwords" aria-label="New passwords">
      {shown.map(({ user, password }) => (
        <p key={user} role="status">
          The password of {visible(user)} is shown only once:{" "}
          <code>{password}</code>
          <CopyButton text={password} />
          <button
            type="button"
            onClick={() => keep((each) => each.user !== user)}
          >
            I have saved it
          </button>
        </p>
      ))}
    </section>
  );
}

// The login form for the broker's users.

import { useState } from "preact/hooks";
import type { SessionInfo } from "../../core/broker/features/console/call.ts";
import { logIn } from "../api.ts";
import { Choice, Field, Form, useFields } from "../parts/form.tsx";
import { Warning } from "../parts/basics.tsx";

export function Login(
  { logins, hasEnded }: Pick<SessionInfo, "logins"> & { hasEnded: boolean },
) {
  const [error, setError] = useState("");
  const [{ by, user, secret }, bind] = useFields(
    {
      by: `${logins[0]}`,
      user: "",
      secret: "",
    },
    () => setError(""),
    ["secret"],
  );
  if (logins.length === 0) {
    return (
      <p class="notes bad">
        The console requires authentication, but this broker has no SASL
        listener.
      </p>
    );
  }
  const isToken = by === "token";
  const submit = () =>
    logIn(isToken ? null : user, secret).then(() => {
      if (location.hash === "#/login") location.replace("#/");
    }, ({ message }) => setError(message));
  return (
    <section class="card login">
      <header>
        <h1>Log in</h1>
      </header>
      {hasEnded && (
        <Warning>
          Your session has ended. That happens after 12 hours, when your
          password changes or your token expires, and when the broker restarts.
        </Warning>
      )}
      <Form onSubmit={submit}>
        <p>Log in as a user of this cluster. Your ACLs decide what you see.</p>
        {logins.length > 1 && (
          <Choice
            label="By"
            of={logins.map((each) => [each, each])}
            {...bind("by")}
          />
        )}
        {!isToken && (
          <Field
            label="User"
            autocomplete="username"
            required
            {...bind("user")}
          />
        )}
        <Field
          label={isToken ? "Token" : "Password"}
          type="password"
          autocomplete="current-password"
          required
          {...bind("secret")}
        />
        <button type="submit" class="primary">Log in</button>
      </Form>
      {error && <p class="notes bad" role="alert">{error}</p>}
    </section>
  );
}

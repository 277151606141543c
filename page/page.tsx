// The console's frame, and the selection of the current screen.

import { render } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import type { SessionInfo } from "../core/broker/features/console/call.ts";
import {
  logOut,
  SESSION_CHANGED,
  type SessionEnd,
  sessionInfo,
  takeToken,
} from "./api.ts";
import { visible } from "./format.ts";
import { Badge } from "./parts/basics.tsx";
import { link, usePlace } from "./place.ts";
import { Access } from "./screens/access.tsx";
import { Brokers } from "./screens/brokers.tsx";
import { Groups } from "./screens/groups.tsx";
import { Login } from "./screens/login.tsx";
import { Messages } from "./screens/messages.tsx";
import { Overview } from "./screens/overview.tsx";
import { Schemas } from "./screens/schemas.tsx";
import { Topics } from "./screens/topics.tsx";
import { VisitContext } from "./visit.ts";
import { useCall } from "./use_call.ts";
import { Events } from "./screens/events.tsx";
import { Clients } from "./screens/clients.tsx";
import { forgetTraffic } from "./traffic.ts";
import { mayDiscardPasswords, NewPasswords } from "./parts/passwords.tsx";

const SCREENS = Object.entries({
  Overview,
  Events,
  Topics,
  Messages,
  Groups,
  Clients,
  Schemas,
  Brokers,
  Access,
});

const RETRY_MS = 5000;

interface SessionState {
  readonly session: SessionInfo | Error | null;
  readonly end: SessionEnd | undefined;
}

function Console() {
  const state = useSession();
  const { session } = state;
  return (
    <>
      <NewPasswords
        visit={session && "visit" in session ? session.visit : null}
      />
      <Page {...state} />
    </>
  );
}

function Page({ session, end }: SessionState) {
  const { screen, params } = usePlace();
  const [title, Screen] =
    SCREENS.find(([title]) => title.toLowerCase() === screen) ?? SCREENS[0];
  useEffect(() => {
    document.title = `${visible(params.name ?? title)} · kq`;
  });
  if (session === null) return null;
  if (session instanceof Error) {
    return <p class="notes bad" role="alert">{session.message}</p>;
  }
  const { visit, logins } = session;
  return (
    <VisitContext.Provider value={visit}>
      <header class="bar">
        <a class="brand" href="#/">
          <img src="icon.svg" alt="" />kq
        </a>
        <nav>
          {visit &&
            SCREENS.map(([name]) => (
              <a
                key={name}
                href={link(name.toLowerCase())}
                aria-current={name === title && "page"}
              >
                {name}
              </a>
            ))}
        </nav>
        <Who {...session} />
      </header>
      <main>
        {visit === null || screen === "login"
          ? <Login logins={logins} hasEnded={end === "rejected"} />
          : <Screen key={`${visit.user} ${params.name}`} params={params} />}
      </main>
      <footer>
        Times in {Intl.DateTimeFormat().resolvedOptions().timeZone}
      </footer>
    </VisitContext.Provider>
  );
}

function Who({ visit, logins }: SessionInfo) {
  if (visit === null) return null;
  const { brokerId, mayWrite, user } = visit;
  return (
    <div class="who">
      <ClusterName key={user} />
      <Badge tone={mayWrite ? "warn" : "plain"}>
        {mayWrite ? "can change things" : "read-only"}
      </Badge>
      {brokerId === null
        ? "kq console"
        : `${visible(user ?? "anonymous")} at broker ${brokerId}`}
      {user !== null && (
        <button
          type="button"
          onClick={() => mayDiscardPasswords() && logOut()}
        >
          Log out
        </button>
      )}
      {user === null && logins.length > 0 && (
        <a class="button" href={link("login")}>Log in</a>
      )}
    </div>
  );
}

function ClusterName() {
  const [info] = useCall<
    { clusterId: string | null; brokers: { host: string; port: number }[] }
  >({ command: "cluster info" }, "once").rows;
  if (info === undefined) return null;
  const [first] = info.brokers.map(({ host, port }) => `${host}:${port}`)
    .sort();
  const name = visible(`${first}, cluster ${info.clusterId ?? ""}`);
  return <strong title={name}>{name}</strong>;
}

function useSession(): SessionState {
  const [session, setSession] = useState<SessionInfo | Error | null>(null);
  const [end, setEnd] = useState<SessionEnd | undefined>(undefined);
  useLayoutEffect(() => {
    let round = 0;
    const ask = (): void => {
      const own = ++round;
      sessionInfo().catch((error: Error) => error).then((found) => {
        if (own !== round) return;
        setSession(found);
        if (found instanceof Error) setTimeout(ask, RETRY_MS);
      });
    };
    const onChange = (event: Event): void => {
      const { detail } = event as CustomEvent<SessionEnd | undefined>;
      setEnd(detail);
      forgetTraffic();
      // The user's data leaves the screen without a response from the broker.
      if (detail) {
        setSession((before) =>
          before && "logins" in before && before.logins.length > 0
            ? { ...before, visit: null }
            : null
        );
      }
      ask();
    };
    ask();
    addEventListener(SESSION_CHANGED, onChange);
    return () => removeEventListener(SESSION_CHANGED, onChange);
  }, []);
  return { session, end };
}

addEventListener("hashchange", takeToken);
void takeToken().then(() =>
  render(<Console />, document.getElementById("page")!)
);

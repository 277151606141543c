// SASL authentication on a coordinator, for clients and other servers, configured by
// the JAAS file that ZooKeeper would be given.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import {
  coordinatorLogin,
  javaLogins,
  PASSWORD_MODULES,
  ZOOKEEPER_VARIABLES,
} from "../../core/tools/cli/jaas_file.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { SaslUsers } from "../../core/ensemble/server/client_service.ts";
import {
  type JaasSections,
  plainUsers,
} from "../../core/platform/security/sasl/jaas_logins.ts";
import type { CoordinatorConfig } from "../../core/platform/config/coordinator/coordinator_config.ts";
import type { QuorumLogins } from "../../core/ensemble/quorum/quorum_login.ts";

const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule";

/**
 * The users, and those of them that the configuration names as super users; `undefined`
 * if there is no such section.
 *
 * @param texts The configuration as it was given.
 * @throws {UsageError} If the JAAS file selects an unsupported mechanism.
 */
export function coordinatorLogins(
  context: CommandContext,
  config: CoordinatorConfig,
  texts: ReadonlyMap<string, string>,
): SaslUsers | undefined {
  const sections = javaLogins(context, ZOOKEEPER_VARIABLES);
  const section = config["sasl.serverconfig"];
  if (section !== "Server" && !sections.has(section)) {
    context.note(
      `sasl.serverconfig: the JAAS file has no section ${
        JSON.stringify(section)
      }; using Server, if it exists`,
    );
  }
  const users = usersOf(sections, section) ?? usersOf(sections, "Server");
  if (users === undefined) return undefined;
  const superPassword = config["SASLAuthenticationProvider.superPassword"];
  if (superPassword?.reveal()) users.set("super", superPassword);
  return {
    users,
    superUsers: new Set(
      [...texts].filter(([key]) => /^superUser(\.|$)/.test(key))
        .map(([, text]) => text.trim()),
    ),
  };
}

/** To enable authentication, an ensemble sets these one at a time on all its servers. */
const STEPS = [
  "quorum.auth.enableSasl",
  "quorum.auth.learnerRequireSasl",
  "quorum.auth.serverRequireSasl",
] as const;

/**
 * How servers authenticate to each other; `undefined` if they do not.
 *
 * @throws {UsageError} If a step is left out, or a section is missing.
 */
export function quorumLogins(
  context: CommandContext,
  config: CoordinatorConfig,
): QuorumLogins | undefined {
  for (const [index, step] of STEPS.slice(1).entries()) {
    if (!config[step] || config[STEPS[index]]) continue;
    throw new UsageError(
      `${STEPS[index]}: must be true because ${step} is true`,
    );
  }
  const [takes, gives, isRequired] = STEPS.map((key) => config[key]);
  if (!takes) return undefined;
  if (!isRequired) {
    context.note(
      `servers are not required to authenticate until ${STEPS[2]} is true`,
    );
  }
  const sections = javaLogins(context, ZOOKEEPER_VARIABLES);
  const server = config["quorum.auth.server.saslLoginContext"];
  const learner = config["quorum.auth.learner.saslLoginContext"];
  return {
    users: usersOf(sections, server) ?? missing(server),
    own: gives ? coordinatorLogin(sections, learner) ?? missing(learner) : null,
    isRequired,
  };
}

function missing(section: string): never {
  throw new UsageError(
    `${STEPS[0]}: expected a section ${section} in the file that ` +
      "SERVER_JVMFLAGS=-Djava.security.auth.login.config=FILE names, got none",
  );
}

function usersOf(sections: JaasSections, section: string) {
  const entries = sections.get(section);
  if (entries === undefined) return undefined;
  const other = entries.find(({ module }) => !PASSWORD_MODULES.test(module));
  if (other !== undefined) {
    throw new UsageError(
      `login module of section ${section}: expected ${MODULE}, got ` +
        `${JSON.stringify(other.module)}, which is not supported`,
    );
  }
  return new Map(entries.flatMap(({ options }) => [...plainUsers(options)]));
}

// What a session shows ends with it.

import { equal, ok } from "node:assert/strict";
import type { Tab } from "../browser.ts";
import { button, type Scene } from "./scene.ts";

async function logIn(tab: Tab, user: string): Promise<void> {
  await tab.go("topics");
  await tab.follow("Log in");
  await tab.submit("Log in", { User: user, Password: "secret" });
  await tab.page.getByText(`${user} at broker`).waitFor();
}

async function logOut(tab: Tab): Promise<void> {
  await tab.submit("Log out");
  await tab.page.getByText("anonymous at broker").waitFor();
}

async function liveViews({ tab, kq }: Scene): Promise<void> {
  const watch = async (own: Tab, value: string): Promise<void> => {
    await own.go("messages?topic=feed&from=live");
    await own.repeatsUntil(
      "Records",
      value,
      () => kq("produce feed", `${value}\n`),
    );
  };
  await kq("topic create feed");
  await kq("user create reader --password-file -", "secret");
  await kq("acl add reader read --topic feed");
  await logIn(tab, "reader");
  const second = await tab.duplicate();
  await watch(second, "before the logout");
  await logOut(tab);
  await second.card("Records").waitFor({ state: "detached" });
  ok(second.page.url().endsWith("#/"), "The URL has no search");
  await second.page.close();

  await logIn(tab, "reader");
  await watch(tab, "before the rotation");
  await kq("user rotate reader");
  await tab.page.getByText("before the rotation").first().waitFor({
    state: "detached",
  });
  await tab.page.getByText("anonymous at broker").waitFor();
}

async function unsavedPasswords({ tab, kq }: Scene): Promise<void> {
  for (const user of ["ops", "guest"]) {
    await kq(`user create ${user} --password-file -`, "secret");
  }
  await kq("acl add ops alter describe --cluster");
  await logIn(tab, "ops");
  await tab.go("access");
  await tab.submit("Create user", { "User name": "dora" });
  const passwords = tab.card("New passwords");
  await tab.page.context().grantPermissions([
    "clipboard-read",
    "clipboard-write",
  ]);
  await tab.page.bringToFront();
  await passwords.getByRole("button", { name: "Copy" }).click();
  await button(tab, "Copied").waitFor();
  equal(
    await tab.page.evaluate("navigator.clipboard.readText()"),
    await passwords.locator("code").innerText(),
  );
  const declines = async (
    type: string,
    act: () => Promise<unknown>,
  ): Promise<void> => {
    const asked = tab.page.waitForEvent("dialog").then(async (dialog) => {
      await dialog.dismiss();
      return dialog.type();
    });
    await act();
    equal(await asked, type);
    await passwords.waitFor();
  };
  await declines(
    "beforeunload",
    () => tab.page.evaluate("void setTimeout(() => location.reload())"),
  );
  await declines("confirm", () => tab.submit("Log out"));
  tab.page.once("dialog", (dialog) => dialog.accept());
  await logOut(tab);
  equal(await passwords.count(), 0);
  await logIn(tab, "guest");
  equal(await passwords.count(), 0);
  await logOut(tab);
}

/** The user `ops` may not read the setting that decides who may use a resource without ACLs. */
async function lastAcl({ tab, kq }: Scene): Promise<void> {
  const card = "Add or remove an ACL";
  await logIn(tab, "ops");
  await tab.go("access");
  await tab.submit("Add ACL", { Principal: "guest", "Resource name": "wiki" });
  await tab.sees(card, /To undo(?! the)/);
  await tab.field("Change").selectOption("remove");
  await tab.field("ACL operation").selectOption("read");
  await tab.submit("Remove ACL");
  await tab.sees(
    card,
    /for the operation read, .*there is: .*write/i,
    "Earlier changekq acl add guest write",
    "To undo the earlier change",
  );
  await tab.field("ACL operation").selectOption("write");
  await tab.submit("Remove ACL");
  await tab.submit("Remove it anyway");
  await tab.sees(card, "Done.");
  ok(!(await kq("acl list")).includes("wiki"));
  await logOut(tab);
}

/** In this order. */
export const SESSION_STEPS = [liveViews, unsavedPasswords, lastAcl];

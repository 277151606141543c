// Finds the parts of URLs that may be secret: the user information and the query.

const USER_INFO = /(?<=\w:\/\/)[^\s"/]*(?::[^\s"]*)?(?=@)/g;
const QUERY = /(\w:\/\/[^\s"?]*\?)[^\s"]+/g;

/** Replaces those parts of each URL in a text by `[hidden]`. */
export function hideUrlSecrets(text: string): string {
  if (!text.includes("://")) return text;
  return text.replace(USER_INFO, "[hidden]").replace(QUERY, "$1[hidden]");
}

export function hasSecretInUrl(text: string): boolean {
  return hideUrlSecrets(text) !== text;
}

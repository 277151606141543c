// A client of an SQL server, for tests and scripts.

export class SqlClient {
  /** @param login `user:password` */
  constructor(readonly url: string, readonly login?: string) {}

  post(path: string, body: unknown): Promise<Response> {
    return fetch(this.url + path, {
      method: "POST",
      body: JSON.stringify(body),
      headers: this.login === undefined
        ? {}
        : { authorization: `Basic ${btoa(this.login)}` },
    });
  }

  /** The entities of statements. @throws With the answer of a refusal. */
  async run(ksql: string) {
    return JSON.parse(await this.#text("/ksql", { ksql }));
  }

  /** The rows of a query that ends. */
  async rows(sql: string): Promise<unknown[][]> {
    const lines = (await this.#text("/query-stream", { sql })).trimEnd().split(
      "\n",
    );
    return lines.slice(1).map((line) => JSON.parse(line));
  }

  async isUp(): Promise<boolean> {
    const answer = await fetch(`${this.url}/healthcheck`).catch(() => null);
    await answer?.text();
    return answer?.ok ?? false;
  }

  async #text(path: string, body: unknown): Promise<string> {
    const answer = await this.post(path, body);
    if (!answer.ok) throw new Error(await answer.text());
    return await answer.text();
  }
}

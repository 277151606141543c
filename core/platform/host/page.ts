// The console's page, as browsers get it.

/** Its files by their paths; `gzipped` is base64. */
export type Page = Readonly<
  Record<string, { readonly type: string; readonly gzipped: string }>
>;

/** What main.ts has prepared for inside.ts. */
export interface Setup {
  readonly work: string;
  /** 34 for Kubernetes 1.34. */
  readonly minorVersion: number;
  /** The folder with the files of every image but the one with the tag `previous`. */
  readonly image: string;
  readonly previous: { readonly image: string; readonly chart: string };
  /** `null` keeps the cluster running instead. */
  readonly tasks: readonly string[] | null;
}

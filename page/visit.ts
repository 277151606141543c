// The current visitor, shared by all parts of the page.

import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Visit } from "../core/broker/features/console/call.ts";

export const VisitContext = createContext<Visit | null>(null);

export function useVisit(): Visit {
  return useContext(VisitContext)!;
}

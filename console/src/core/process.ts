// What the shell has read of the process, for all pages.
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Info, Routes, Stores } from "../api_types";
import type { Live } from "./live";
import type { Reading } from "./rates";

export interface Process {
  info: Info;
  stores: Live<Stores>;
  routes: Live<Routes>;
  /** The recent answers of `routes`, oldest first. */
  readings: Reading[];
}

export const ProcessContext = createContext<Process | undefined>(undefined);

export function useProcess(): Process {
  const process = useContext(ProcessContext);
  if (!process) throw new Error("a page is shown outside the shell");
  return process;
}

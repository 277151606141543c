// The check of kq doctor for log directories that other users of the machine can read.

import { isOnWindowsDrive } from "../../log/directories/disk_probes.ts";
import { nodeDirectories } from "../../broker/kraft/storage.ts";
import { type Check, commandOn, ofEach } from "./check.ts";

export const folderCheck: Check = {
  name: "open-folders",
  ofFile: ({ host, config }) =>
    ofEach(
      nodeDirectories(config),
      (path) =>
        // WSL shows every folder of a Windows drive with the mode 777.
        !host.disk.hasReadableFiles?.(path, ".log") ||
          isOnWindowsDrive(host, path)
          ? []
          : [{
            what: `all users of this machine can read the records in ${path}`,
            why: "authentication and ACLs do not protect the files",
            mend: commandOn("chmod o-rwx", path),
          }],
    ),
};

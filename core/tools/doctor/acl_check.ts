// The checks of kq doctor for ACLs that match nothing, and for ACLs that hide topics from it.

import type { Check } from "./check.ts";
import { aclMistake, aclName, readAcls } from "../access/acls.ts";
import { hiddenByAcls, offlineCoordinators } from "../access/visibility.ts";
import { permissions } from "../../platform/security/acl/rule.ts";

export const aclChecks: readonly Check[] = [{
  name: "acls",
  ofCluster: async ({ admin }) => {
    const acls = await readAcls(admin).catch((error) => {
      if (error.errorName === "SECURITY_DISABLED") return [];
      throw error;
    });
    return acls.flatMap((acl) => {
      const mistake = aclMistake(acl);
      return mistake === null ? [] : [{
        what: `the ACL ${aclName(acl)} can never match`,
        why: acl.permissionType === permissions.Deny
          ? "it denies nothing"
          : "it allows nothing",
        mend: mistake,
      }];
    });
  },
}, {
  name: "visibility",
  ofCluster: async ({ admin }) => {
    const reasons = await Promise.all([
      hiddenByAcls(admin, "topics"),
      hiddenByAcls(admin, "groups"),
      offlineCoordinators(admin, "groups"),
    ]);
    return reasons.flatMap((reason) =>
      reason === null ? [] : [new Error(reason)]
    );
  },
}];

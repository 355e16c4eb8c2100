/** Features for the ways in which clusters are deployed and kept, with the settings that they need. */
import { exportFile } from '../actions/exporting.ts';
import { gracefulRestart } from '../actions/restarts.ts';
import { OLD_LEVEL_SETTING, upgrade } from '../actions/upgrades.ts';
import { LDAP_SETTING, ldap } from '../clients/ldap.ts';
import { migrate } from '../clients/migrating.ts';
import { EXTERNAL_SETTING, externalSharding } from '../clients/orchestrator.ts';
import { SENTINEL_SETTING, sentinel } from '../clients/sentinel.ts';
import { TLS_SETTING, tls } from '../clients/tls.ts';
import { users } from '../clients/users.ts';
import { lostMajority } from '../faults/lost-majority.ts';
import { quiet } from '../faults/quiet.ts';
import { slowLinks } from '../faults/slow-links.ts';
import { leaderZone, reader } from './regions.ts';

export const DEPLOYMENTS = {
  clients: [users, tls, ldap, sentinel, migrate, externalSharding],
  actions: [gracefulRestart, upgrade, exportFile, leaderZone, reader],
  faults: [lostMajority, slowLinks, quiet],
  settings: [OLD_LEVEL_SETTING, TLS_SETTING, LDAP_SETTING, SENTINEL_SETTING, EXTERNAL_SETTING],
} as const;

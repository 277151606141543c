// The queries of PostgreSQL's catalog. They take no lock on a user's table. Columns that later
// releases have added are read through `to_jsonb`.

import type { TableName } from "../../../platform/host/postgres.ts";
import { quoteText } from "../sql_text.ts";

/** The names of an index's key columns. */
function indexColumns(condition: string): string {
  return `(select json_agg(a.attname order by k.place)
    from pg_index i, unnest(i.indkey::int2[]) with ordinality k (number, place), pg_attribute a
    where ${condition} and k.place <= i.indnkeyatts and a.attrelid = i.indrelid and a.attnum = k.number)`;
}

/** A `Table` as JSON, or null. */
export function tableQuery(schema: string, name: string): string {
  return `select json_build_object(
    'id', c.oid::int8, 'schema', n.nspname, 'name', c.relname, 'kind', c.relkind,
    'ancestorIds', (
      with recursive up (id) as (
        select inhparent from pg_inherits where inhrelid = c.oid and c.relispartition
        union select inhparent from pg_inherits join up on inhrelid = up.id)
      select coalesce(json_agg(id::int8), '[]') from up),
    'columns', coalesce(columns.list, '[]'), 'columnNumbers', columns.numbers, 'columnsVersion', columns.version,
    'key', coalesce(${indexColumns("i.indrelid = c.oid and i.indisprimary")},
      ${
    indexColumns("i.indrelid = c.oid and i.indisreplident and c.relkind = 'r'")
  }, '[]'),
    'isKeyDeferrable', exists (select from pg_index where indrelid = c.oid and indisprimary and not indimmediate),
    'leaves', (
      with recursive down (id, attachment) as (
        select c.oid, ''
        union all select h.inhrelid, down.attachment || '/' || h.xmin from pg_inherits h join down on h.inhparent = down.id
          where c.relkind = 'p')
      select coalesce(json_agg(json_build_object(
        'id', l.oid::int8, 'schema', (select nspname from pg_namespace where oid = l.relnamespace), 'name', l.relname,
        'attachment', down.attachment, 'file', l.relfilenode, 'identity', l.relreplident,
        'identityKey', coalesce(${
    indexColumns(`i.indrelid = l.oid and i.indimmediate and i.indisvalid and
          case l.relreplident when 'd' then i.indisprimary when 'i' then i.indisreplident end`)
  }, '[]'),
        'isLogged', l.relpersistence = 'p' and l.relkind = 'r') order by l.oid), '[]')
      from down join pg_class l on l.oid = down.id where l.relkind <> 'p'),
    'isOwner', pg_has_role(c.relowner, 'USAGE'),
    'mayRead', has_schema_privilege(n.oid, 'USAGE') and has_table_privilege(c.oid, 'SELECT'),
    'hasRowSecurity', row_security_active(c.oid)) as value
  from pg_class c join pg_namespace n on n.oid = c.relnamespace, lateral (
    select json_agg(json_build_object('name', attname, 'typeId', atttypid::int8, 'modifier', atttypmod, 'isNotNull', attnotnull,
        'generated', case attgenerated when 's' then 'stored' when 'v' then 'virtual' end) order by attnum) as list,
      md5(string_agg(xmin::text, ',' order by attnum)) as version,
      md5(string_agg(attnum::text, ',' order by attnum)) as numbers
    from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped) columns
  where n.nspname = ${schema} and c.relname = ${name}`;
}

/**
 * A copy does not use the capture's slot, so it shows itself by a shared advisory lock with these keys.
 */
export function copyLockKeys(slot: string): string {
  return `hashtext('kq capture'), hashtext(${quoteText(slot)})`;
}

const FLUSHED =
  "(case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end)";

/** An `Inspection` as JSON. */
export function inspectionQuery(
  slot: string,
  tables: readonly TableName[],
): string {
  return `select json_build_object(
    'server', json_build_object(
      'version', current_setting('server_version_num')::int,
      'systemId', (select system_identifier::text from pg_control_system()),
      'database', current_database(), 'user', current_user,
      'timeMs', floor(extract(epoch from now()) * 1000),
      'flushedLsn', ${FLUSHED} - '0/0',
      'insertedLsn', case when pg_is_in_recovery() then 0 else pg_current_wal_insert_lsn() - '0/0' end,
      'walLevel', current_setting('wal_level'), 'isStandby', pg_is_in_recovery(),
      'synchronousStandbyNames', current_setting('synchronous_standby_names'),
      'freeSlotCount', current_setting('max_replication_slots')::int - (select count(*) from pg_replication_slots),
      'mayReplicate', exists (select from pg_roles where rolname = current_user and (rolsuper or rolreplication)
        or rolname = 'rds_replication' and pg_has_role(oid, 'USAGE')),
      'mayCreatePublication', has_database_privilege(current_database(), 'CREATE')),
    'slot', (select json_build_object(
        'database', database, 'confirmedLsn', confirmed_flush_lsn - '0/0',
        'activePid', coalesce(active_pid, (select min(pid) from pg_locks
          where locktype = 'advisory' and (classid::int4, objid::int4) = (${
    copyLockKeys(slot)
  }))),
        'retainedBytes', coalesce(${FLUSHED} - restart_lsn, 0),
        'isInvalidated', wal_status is not distinct from 'lost' or to_jsonb(s) ->> 'invalidation_reason' is not null)
      from pg_replication_slots s where slot_name = ${quoteText(slot)}),
    'publication', (select json_build_object(
        'id', p.oid::int8, 'version', p.xmin::text, 'isOwner', pg_has_role(pubowner, 'USAGE'), 'isForAllTables', puballtables,
        'hasOptions', pubinsert and pubupdate and pubdelete and pubtruncate and pubviaroot
          and coalesce(to_jsonb(p) ->> 'pubgencols', 's') = 's',
        'tables', (select coalesce(json_agg(json_build_object(
            'id', c.oid::int8, 'schema', n.nspname, 'name', c.relname, 'membership', r.oid,
            'isFiltered', coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') is not null)), '[]')
          from pg_publication_rel r join pg_class c on c.oid = r.prrelid join pg_namespace n on n.oid = c.relnamespace
          where r.prpubid = p.oid))
      from pg_publication p where pubname = ${quoteText(slot)}),
    'tables', (select coalesce(json_agg((${
    tableQuery(
      "(wanted.item ->> 'schema')::name",
      "(wanted.item ->> 'name')::name",
    )
  }) order by place), '[]')
      from json_array_elements(${
    quoteText(JSON.stringify(tables))
  }) with ordinality wanted (item, place))) as value`;
}

export interface TypeRow {
  readonly id: number;
  readonly name: string;
  readonly isEnum: boolean;
  readonly modifier: number;
  /** 0 unless it is a domain. */
  readonly baseId: number;
  /** 0 unless it is an array. */
  readonly elementId: number;
  readonly delimiter: string;
}

/** The `TypeRow`s of these types, and of the types that they are built from. */
export function typesQuery(ids: readonly number[]): string {
  return `with recursive used (id) as (
      select unnest('{${ids.join()}}'::oid[])
      union select unnest(array[typbasetype, typelem]) from pg_type join used on oid = used.id)
    select oid as id, typname as name, typtype = 'e' as "isEnum", typtypmod as modifier, typbasetype as "baseId",
      case when typoutput = 'array_out'::regproc then typelem else 0::oid end as "elementId", typdelim::text as delimiter
    from pg_type join used on oid = used.id`;
}

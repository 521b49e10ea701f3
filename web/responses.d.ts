// The responses of the routes for alerts, sites, rollouts and uplinks, as far as the console reads them.
export type Tags = Record<string, string>;

export interface Rule {
  name: string;
  kind: string;
  to: string[];
  keyspace: string;
  table: string;
  tags?: Tags;
  column: string;
  limit: number;
  clear: number | null;
  level: string;
  for_seconds: number;
  every_seconds: number;
  late_seconds: number;
  muted_until_ms: number | null;
  evaluated_ms: number | null;
  series: number;
  pending: number;
  firing: number;
  error: string;
}

export interface Change {
  rule: string;
  series: string;
  tags: Tags;
  state: string;
  time_ms: number;
  since_ms: number | null;
  text: string;
  muted: boolean;
}

export interface Attempt {
  time_ms: number;
  took_ms: number;
  changes: number;
  status: number | null;
  delivered: boolean;
  error: string;
}

export interface Destination {
  name: string;
  url: string;
  format: string;
  every_seconds: number;
  paused: boolean;
  waiting: number;
  delivered: number;
  dropped: number;
  attempts: Attempt[];
}

export interface Alerts {
  rules: Rule[];
  firing: Change[];
  destinations: Destination[];
}

export interface Site {
  name: string;
  state: string;
  level: string;
  keyspaces: string[];
  last_contact_ms: number | null;
  newest_reading_ms: number | null;
  backlog_rows: number;
  lost_rows: number;
  findings: { title: string }[];
  disk_free_bytes: number;
  disk_total_bytes: number;
  version: string;
  month_bytes: number;
  lacks_ca: boolean;
  invitation_expires_ms: number | null;
}

export interface Sites {
  sites: Site[];
  states: Record<string, number>;
  needs_review?: boolean;
  restored_to_ms?: number;
}

export interface Progress {
  site: string;
  state: string;
  percent: number;
  detail: string;
}

export interface Rollout {
  id: string;
  board: string;
  version: string;
  share: number;
  listed: string[];
  max_failed: number;
  silent_s: number;
  stopped: string;
  counts: Record<string, number>;
  sites: Progress[];
}

export interface TableName {
  keyspace: string;
  table: string;
}

export interface Uplink {
  name: string;
  to: { host: string; port: number }[];
  tables: TableName[];
  tls: boolean;
  adds_columns: boolean;
  append_only: boolean;
  every_seconds: number;
  bytes_per_month: number;
  site: string;
}

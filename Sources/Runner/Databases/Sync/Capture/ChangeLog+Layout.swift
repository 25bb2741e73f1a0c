import Basics

extension ChangeLog {
    /// What the catalogue shows of changes that fire no trigger.
    struct Layout {
        /// It differs after such a change; nil if the database shows none.
        var text: String?
        /// False if a part of the table has no working triggers, like a child by inheritance.
        var isWatched = true
    }

    func layout(of watched: TableDescription, in session: any DatabaseSession) throws -> Layout {
        let (schema, name) = (SQLValue.text(watched.name.schema ?? ""), SQLValue.text(watched.name.name))
        switch dialect {
        case .postgres:
            // A truncated or rewritten table has a new file, and a changed catalogue row a new xmin.
            let found = try session.rows(
                """
                with recursive tree (id, attached) as ( \
                select c.oid, '' from pg_class c join pg_namespace n on n.oid = c.relnamespace \
                where n.nspname = \(schema) and c.relname = \(name) \
                union all select i.inhrelid, i.xmin::text from pg_inherits i join tree on i.inhparent = tree.id) \
                select \
                md5(string_agg(concat_ws(' ', c.oid, c.relfilenode, attached, t.versions), ',' order by c.oid)), \
                bool_and(t.count >= 3) from tree join pg_class c on c.oid = tree.id cross join lateral ( \
                select string_agg(xmin::text, ' ' order by tgname) as versions, count(*) from pg_trigger \
                where tgrelid = c.oid and starts_with(tgname, \(.text(table.name))) and tgenabled in ('O', 'A')) t
                """
            ).first
            return Layout(text: found?[0].text, isWatched: found?[1].integer != 0)
        case .mysql:
            var facts = try session.rows(
                """
                select partition_name, partition_description from information_schema.partitions \
                where table_schema = \(schema) and table_name = \(name) order by partition_ordinal_position
                """
            )
            // InnoDB gives a truncated table a new id. Only a user with the privilege PROCESS sees it.
            let file: SQL = "concat(\(schema), '/', \(name))"
            let view: SQL = session.product.hasPrefix("MySQL") ? "innodb_tables" : "innodb_sys_tables"
            do {
                facts += try session.rows(
                    """
                    select table_id from information_schema.\(view) \
                    where name = \(file) or name like concat(\(file), '#p#%') order by table_id
                    """
                )
            } catch let error as DatabaseError where error.kind == .statement {}
            let text = facts.joined().map { $0.text ?? "" }.joined(separator: " ")
            return Layout(text: Digest.hexadecimal(Digest.of(Array(text.utf8))))
        default: return Layout()
        }
    }
}

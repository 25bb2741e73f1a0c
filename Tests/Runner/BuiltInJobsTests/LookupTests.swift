import Basics
import Databases
import JSON
import JobKit
import Testing

@testable import Rows

/// Lookups and `flatMap` in `transform`.
@Suite struct LookupTests {
    /// Apostrophes stand for quotes. The result is the rows and the number without a match, or the failure.
    private static func join(_ rows: String, _ lookup: String, _ more: String = "") async throws -> String {
        var result = ""
        try await Workbench.with { bench async throws in
            try bench.write(
                "a.csv",
                "ID,name,n\n1,one,5\n2,two,6\n2,again,7\n,nameless,8\n10000000,many,9\n0.5,half,x\n"
            )
            let with = "{'from':{'rows':\(rows)},'lookup':{'a':{'from':{'file':'a.csv'},\(lookup)}}\(more)}"
            do {
                let output = try await bench.run("transform", with.replacing("'", with: "\"")).objectValue
                result = "\(output?["rows"]?.compact ?? "") \(output?["unmatched"]?.compact ?? "")"
            } catch let failure as JobFailure {
                result = failure.description
            }
        }
        return result.replacing("\"", with: "'")
    }

    @Test(arguments: [
        ("'onMissing':'keep','onSeveral':'first'", "['one','two',null,null] 2"),
        ("'onMissing':'drop','onSeveral':'last'", "['one','again'] 2"),
        ("'onMissing':'keep','onSeveral':'list'", "[['one'],['two','again'],[],[]] 2"),
        ("'onMissing':'drop'", "BAD_ROW: row 2: 'a' has several rows for the key '2'."),
        ("'onSeveral':'first'", "BAD_ROW: row 3: 'a' has no row for the key '3'."),
    ])
    func `no match and several are handled as the step says`(options: String, expected: String) async throws {
        let rows = "[{'id':1},{'id':'2'},{'id':3},{'id':null}]"

        let result = try await Self.join(rows, "'key':['id'],\(options)", ",'map':'a.name'")

        #expect(result.hasPrefix(expected), "\(result)")
    }

    @Test(arguments: [
        ("[{'id':1,'n':0}]", "'key':['id']", "", "[{'id':1,'n':0,'name':'one','a_n':'5'}] 0"),
        ("[{'id':1.00},{'id':1e7},{'id':50e-2}]", "'key':['id']", ",'map':'a.name'", "['one','many','half'] 0"),
        ("[{'x':1}]", "'key':['id','n'],'match':'[x + 1, 7]'", ",'map':'a.name'", "['again'] 0"),
        ("[{'id':1},{'id':3}]", "'key':['id']", ",'where':'id = 1','map':'a.name'", "['one'] 0"),
        ("[{'id':1},{'id':0.5}]", "'key':['id']", #",'where':'a.n = \'x\'','map':'id'"#, "[0.5] 0"),
        ("[{'id':2},{'id':1}]", "'key':['id'],'onSeveral':'list'", ",'flatMap':'a.n'", "['6','7','5'] 0"),
        ("[{'id':1}]", "'key':['id']", ",'flatMap':'a'", "BAD_ROW: row 1: 'flatMap' must give a list"),
        ("[{'id':1}]", "'key':['id']", ",'map':'a.nmae'", "INVALID: The lookup 'a' has no field 'nmae'"),
        ("[{'id':1}]", "'key':['di']", "", "INVALID: lookup 'a': There is no field 'di'"),
        ("[{'di':1}]", "'key':['id'],'onMissing':'drop'", "", "WARNING: No row has the key of the lookup 'a', 'id'"),
        ("[]", "'key':['id'],'schema':{'n':{'type':'number'}}", ",'onError':'skip'", "BAD_ROW: lookup 'a': row 6: 'n'"),
    ])
    func `rows are joined by key`(rows: String, lookup: String, more: String, expected: String) async throws {
        let result = try await Self.join(rows, lookup, more)

        #expect(result.hasPrefix(expected), "\(result)")
    }

    /// Without memory, the records also outgrow the cache of the file. The cases would use up each other's memory.
    @Test(.serialized, arguments: [0, 4 << 20, 1 << 30])
    func `a lookup finds the same in memory, on disk and in both`(memoryLimit: Int) throws {
        let table = LookupTable(disk: try LookupStore(), memoryLimit: memoryLimit)
        var random = SplitMix64(seed: 1)
        var expected: [UInt64: [[UInt8]]] = [:]
        for number in 0..<1_000 {
            let id = random.next() % 400
            let record = Array("\(number)".utf8) + [UInt8](repeating: 32, count: 10_000)
            expected[id, default: []].append(record)
            var key = "k\(id)"
            try key.withUTF8 { key in try record.withUnsafeBufferPointer { try table.add($0, key: key) } }
        }
        let spellings = KeySpellings(table)
        for id in 0..<UInt64(410) {
            var found: [[UInt8]] = []
            var key = "k\(id)"
            try key.withUTF8 { key in
                try table.find(key) {
                    found.append(Array($0))
                    return true
                }
            }
            var misspelled = "K\(id) "
            let similar = try misspelled.withUTF8(spellings.similar)
            let wanted = expected[id] ?? []
            #expect(
                found.map(\.count) == wanted.map(\.count) && found.map { $0.prefix(4) } == wanted.map { $0.prefix(4) }
            )
            #expect(similar == (wanted.isEmpty ? nil : Array(key.utf8)))
        }
    }
}

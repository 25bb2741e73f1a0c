import Testing

@testable import Authentication

@Suite struct DistinguishedNameTests {
    @Test(arguments: [
        (#"cn=Hopper\, Grace,dc=a"#, #"CN = hopper\2C  grace , DC=A"#, true),
        ("cn=a+sn=b,dc=a", "SN=B+CN=A,dc=a", true), (#"cn=J\C3\9Crgen"#, "cn=jürgen", true),
        (#"cn=a\,dc=b"#, "cn=a,dc=b", false), (#"cn=a\\,dc=b"#, #"cn=a\5c,dc=b"#, true), ("cn=a b", "cn=ab", false),
    ])
    func `names are equal as in a directory`(one: String, other: String, isSame: Bool) {
        #expect((DistinguishedName(one) == DistinguishedName(other)) == isSame)
    }

    @Test func `only whole parts put an entry below a base`() {
        let base = DistinguishedName("OU=Groups, DC=example,DC=com")
        #expect(DistinguishedName("cn=a,ou=groups,dc=example,dc=com").isBelow(base))
        #expect(!DistinguishedName(#"cn=a\,ou=groups,dc=example,dc=com"#).isBelow(base))
        #expect(base.lineage == ["DC=example,DC=com", "OU=Groups, DC=example,DC=com"])
        #expect(DistinguishedName("ou=a,o=b").lineage == ["o=b", "ou=a,o=b"])
    }

    @Test func `every short text is below each entry of its lineage`() {
        var texts = [""]
        for _ in 0..<4 { texts = texts.flatMap { text in ["\\", ",", "+", "dc=", "c", " ", "ü"].map { text + $0 } } }
        for name in texts.map(DistinguishedName.init) {
            #expect(name.lineage.allSatisfy { name.isBelow(DistinguishedName($0)) })
        }
    }

    @Test func `an id finds its entry, and Active Directory's flags close an account`() {
        var entry = DirectoryConnection.Entry(name: "cn=a", values: ["objectGUID": [[0, 0x2A, 0xFF]]])
        #expect(entry.stableID.map(DirectoryConnection.Entry.filter(forID:)) == #"(objectGUID=\00\2a\ff)"#)
        for (attribute, value, isClosed) in [
            ("userAccountControl", "512", false), ("userAccountControl", "514", true), ("accountExpires", "0", false),
            ("accountExpires", "9223372036854775807", false), ("accountExpires", "130000000000000000", true),
            ("pwdAccountLockedTime", "20260101000000Z", false),
        ] {
            entry.values = [attribute: [Array(value.utf8)]]
            #expect((entry.closure != nil) == isClosed, "\(attribute): \(value)")
        }
    }
}

package import Authentication
import CommandLineClient
package import CommandParsing
import FeatureKit
import Glibc

/// Login with LDAP or Active Directory. All nodes of a cluster are given the same.
package struct DirectoryOptions: ParsableArguments, Sendable {
    @Option(
        help: .setting(
            "Also log in the users of this directory, like ldaps://dc1.example.com; repeat it for fallbacks. "
                + "ldap:// uses StartTLS.",
            valueName: "url",
            traits: [.leadsFamily, .familyNamesService]
        )
    )
    var ldapUrl: [String] = []

    @Option(help: .setting("The account that searches the directory. Default: anonymous.", valueName: "dn"))
    var ldapBindDn: String?

    @Option(
        help: .setting("A file with that account's password.", valueName: "file", .secretFile(of: "ldap-")),
        completion: .file()
    )
    var ldapBindPasswordFile: String?

    package var secretFile: String? { ldapBindPasswordFile }

    @Option(help: .setting("The subtree with the users.", valueName: "dn", .agreedInSite))
    var ldapUserBase: String?

    @Option(
        help: .setting("The subtree with the groups. Default: users have no groups.", valueName: "dn", .agreedInSite)
    )
    var ldapGroupBase: String?

    @Option(
        help: .setting(
            "Finds the entry of the name {user}. Default: by uid, sAMAccountName or userPrincipalName.",
            valueName: "filter",
            .agreedInSite
        )
    )
    var ldapUserFilter: String?

    @Option(
        help: .setting(
            "The attribute that names a user. Default: sAMAccountName, or uid.",
            valueName: "name",
            .agreedInSite
        )
    )
    var ldapNameAttribute: String?

    @Option(
        help: .setting(
            "The authorities of the directory's certificate (PEM). Default: the system's.",
            valueName: "file",
            .file
        ),
        completion: .file()
    )
    var ldapCaFile: String?

    @Flag(help: .setting("Use ldap:// without StartTLS, so that passwords travel in plain text."))
    var ldapInsecure = false

    /// For tests: for how long the directory's answers count.
    @Option(help: .hidden)
    var ldapMemoryMilliseconds: Int?

    package init() {}

    /// Nil without `--ldap-url`.
    package func directory(hasLogin: Bool) throws -> Directory? {
        guard !ldapUrl.isEmpty else {
            let others = [ldapBindDn, ldapBindPasswordFile, ldapUserBase, ldapGroupBase, ldapNameAttribute, ldapCaFile]
            guard others.allSatisfy({ $0 == nil }), !ldapInsecure, ldapUserFilter == nil else {
                throw ValidationError("The other LDAP options require --ldap-url.")
            }
            return nil
        }
        guard hasLogin, let ldapUserBase else {
            throw ValidationError("--ldap-url requires --auth and --ldap-user-base.")
        }
        let server = /ldaps?:\/\/([A-Za-z0-9._-]+|\[[0-9A-Fa-f:]+\])(:[0-9]{1,5})?\/?/
        if let wrong = ldapUrl.first(where: { $0.wholeMatch(of: server) == nil }) {
            throw ValidationError("--ldap-url must be an address like ldaps://dc1.example.com, not '\(wrong)'.")
        }
        let filter = ldapUserFilter ?? Directory.standardUserFilter
        guard filter.hasPrefix("("), filter.contains(Directory.placeholder) else {
            throw ValidationError("--ldap-user-filter must be a filter with {user}, like (mail={user}).")
        }
        if let ldapCaFile, access(ldapCaFile, R_OK) != 0 {
            throw ValidationError("Cannot read --ldap-ca-file '\(ldapCaFile)'. Name a PEM file.")
        }
        guard Directory.isLibraryInstalled else { throw ValidationError(Directory.missingLibrary + ".") }
        var directory = Directory(urls: ldapUrl, userBase: ldapUserBase)
        (directory.groupBase, directory.userFilter, directory.account) = (ldapGroupBase, filter, try account())
        (directory.authorityFile, directory.allowsPlainText) = (ldapCaFile, ldapInsecure)
        if let ldapNameAttribute { directory.nameAttributes = [ldapNameAttribute] }
        if let ldapMemoryMilliseconds { directory.memory = .milliseconds(ldapMemoryMilliseconds) }
        return directory
    }

    private func account() throws -> (name: String, password: String)? {
        if ldapBindDn == nil, ldapBindPasswordFile == nil { return nil }
        guard let ldapBindDn, let ldapBindPasswordFile else {
            throw ValidationError("--ldap-bind-dn and --ldap-bind-password-file belong together. Give both.")
        }
        return (ldapBindDn, try LoginOptions.line(in: ldapBindPasswordFile, "the directory's password"))
    }
}

extension IdentityFeature {
    package var options: [OptionSection] { [OptionSection("Directory", DirectoryOptions.self)] }
}

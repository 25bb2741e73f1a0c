package import CommandLineClient

package var identityCommands: Subcommands {
    [
        .security: [
            AdminCommand.self, WhoAmICommand.self, UsersCommand.self, TokensCommand.self, RolesCommand.self,
            GroupsCommand.self, TenantsCommand.self, PermissionsCommand.self, MappingRulesCommand.self,
            AuditCommand.self,
        ]
    ]
}

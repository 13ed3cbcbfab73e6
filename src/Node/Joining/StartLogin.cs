using System.Buffers.Text;
using System.Text;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Joining;

/// <summary>
/// Recognizes what a start with --root-password-file writes: root with the password of the file, its role, and the enabled flag.
/// The present start writes the same again, so none of it is data. Nor is a login. The rules are pure.
/// </summary>
internal sealed class StartLogin(string password)
{
    /// <summary>Only known fields are cleared, so a field that is added later counts as data.</summary>
    public bool Explains(AuthTables auth)
    {
        var rest = new AuthTables(auth) { Enabled = false, Revision = 0 };
        rest.Users.Clear();
        rest.Roles.Clear();
        return rest.CalculateSize() == 0
            && auth.Roles.All(static role => role.Name.ToStringUtf8() == AuthState.Root && role.KeyPermission.Count == 0)
            && auth.Users.All(user => IsRoot(user.Name.ToStringUtf8(), user.Password.ToStringUtf8()));
    }

    public bool Explains(InternalRaftRequest request) => request switch
    {
        { AuthUserAdd: { } user } =>
            Base64.IsValid(user.HashedPassword) && IsRoot(user.Name, Encoding.ASCII.GetString(Convert.FromBase64String(user.HashedPassword))),
        { AuthRoleAdd.Name: AuthState.Root } or { AuthUserGrantRole: { User: AuthState.Root, Role: AuthState.Root } } => true,
        { AuthEnable: not null } or { Authenticate: not null } => true,
        _ => false,
    };

    private bool IsRoot(string name, string hash) =>
        name == AuthState.Root && PasswordHash.IsValid(hash) && PasswordHash.Verify(Encoding.UTF8.GetBytes(password), hash);
}

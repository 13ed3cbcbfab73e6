using Google.Protobuf;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.StateMachine.Following;

/// <summary>Encodes users and roles for a log entry of a copy.</summary>
public static class CopiedUsers
{
    /// <summary>Only users and roles are copied. A token of the source gives no access to the copy.</summary>
    /// <param name="tables">Null if the source never had users or roles.</param>
    public static ByteString Of(AuthTables? tables)
    {
        AuthTables copied = tables is null
            ? new AuthTables { Revision = AuthState.Initial.Revision }
            : new AuthTables { Enabled = tables.Enabled, Revision = tables.Revision, Users = { tables.Users }, Roles = { tables.Roles } };
        return copied.ToByteString();
    }

    /// <summary>The users and roles of a state, with authentication turned on or off.</summary>
    public static ByteString Of(AuthState state, bool isEnabled)
    {
        ArgumentNullException.ThrowIfNull(state);
        return Of(new AuthTables { Enabled = isEnabled, Revision = state.Revision, Users = { state.Users.Values }, Roles = { state.Roles.Values } });
    }
}

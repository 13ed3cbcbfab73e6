using System.Text.Unicode;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Bolt;

/// <summary>Reads the users and roles of a backup. etcd accepts any bytes as a name, but here a name must be UTF-8.</summary>
internal static class AuthNames
{
    /// <summary>Adds the rows to the tables, and returns the names that were changed.</summary>
    /// <exception cref="InvalidProtocolBufferException">A row is damaged.</exception>
    public static List<ChangedName> AddTo(AuthTables auth, IEnumerable<byte[]> userRows, IEnumerable<byte[]> roleRows)
    {
        List<ChangedName> changes = [];
        auth.Roles.AddRange(roleRows.Select(row => Role.Parser.ParseFrom(row)));
        Dictionary<ByteString, string> newRoleNames = Rename("role", [.. auth.Roles.Select(role => role.Name)], changes);
        foreach (byte[] row in userRows)
        {
            (User user, IReadOnlyList<ByteString> granted) = RawFields.Parse(User.Parser, row, User.RolesFieldNumber);

            // A grant of a missing role must not match the new name of another role.
            user.Roles.AddRange(granted.Select(name => IsText(name) ? name.ToStringUtf8() : newRoleNames.GetValueOrDefault(name)).OfType<string>());
            auth.Users.Add(user);
        }

        Dictionary<ByteString, string> newUserNames = Rename("user", [.. auth.Users.Select(user => user.Name)], changes);
        foreach (User user in auth.Users.Where(user => !IsText(user.Name)))
        {
            user.Name = ByteString.CopyFromUtf8(newUserNames[user.Name]);
        }

        foreach (Role role in auth.Roles.Where(role => !IsText(role.Name)))
        {
            role.Name = ByteString.CopyFromUtf8(newRoleNames[role.Name]);
        }

        return changes;
    }

    private static bool IsText(ByteString name) => Utf8.IsValid(name.Span);

    /// <summary>Invalid bytes become U+FFFD. That can make two names equal, so a name that is taken gets a number.</summary>
    private static Dictionary<ByteString, string> Rename(string kind, ByteString[] names, List<ChangedName> changes)
    {
        HashSet<string> taken = [.. names.Where(IsText).Select(name => name.ToStringUtf8())];
        Dictionary<ByteString, string> newNames = [];
        foreach (ByteString name in names.Where(name => !IsText(name)))
        {
            string newName = name.ToStringUtf8();
            while (!taken.Add(newName))
            {
                newName = FormattableString.Invariant($"{newName}-{newNames.Count + 1}");
            }

            newNames[name] = newName;
            changes.Add(new ChangedName(kind, name, ByteString.CopyFromUtf8(newName)));
        }

        return newNames;
    }
}

/// <summary>A name in a backup that is not UTF-8, and its replacement.</summary>
/// <param name="Kind">"user" or "role".</param>
public sealed record ChangedName(string Kind, ByteString Old, ByteString New);

using System.Text;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Storage.Bolt;

namespace WebEtcd.Storage.Tests.Bolt;

/// <summary>The names here are written in Latin-1.</summary>
public sealed class AuthNamesTests
{
    [Fact]
    public void Names_that_are_not_UTF8_stay_distinct_and_keep_their_grants()
    {
        const string Replacement = "\u00ef\u00bf\u00bd";
        var auth = new AuthTables();
        byte[][] users = [Row("ann", "r\u00e4", "r\u00f6", "root"), Row("j\u00f6", "r\u00fc"), Row("j\u00fc")];

        List<ChangedName> changes = AuthNames.AddTo(auth, users, [Row("r\u00e4"), Row("r" + Replacement), Row("r\u00f6")]);

        Assert.Equal(["ann", "j\ufffd", "j\ufffd-2"], auth.Users.Select(user => user.Name.ToStringUtf8()));
        Assert.Equal(["r\ufffd-1", "r\ufffd", "r\ufffd-2"], auth.Roles.Select(role => role.Name.ToStringUtf8()));
        Assert.Equal(["r\ufffd-1", "r\ufffd-2", "root"], auth.Users[0].Roles);
        Assert.Empty(auth.Users[1].Roles);
        Assert.Equal(
            ["role r\u00e4", "role r\u00f6", "user j\u00f6", "user j\u00fc"],
            changes.Select(change => $"{change.Kind} {change.Old.ToString(Encoding.Latin1)}"));
    }

    private static byte[] Row(string name, params string[] roles) => [.. Field(1, name), .. roles.SelectMany(role => Field(3, role))];

    private static byte[] Field(int number, string text) => [(byte)((number << 3) | 2), (byte)text.Length, .. Encoding.Latin1.GetBytes(text)];
}

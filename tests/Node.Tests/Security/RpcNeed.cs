namespace WebEtcd.Node.Tests.Security;

/// <summary>The permission that a call needs with authentication.</summary>
internal enum RpcNeed
{
    /// <summary>None, but an invalid token is rejected.</summary>
    NoWrongToken,

    /// <summary>Any user.</summary>
    User,

    /// <summary>A user with a permission on the key "x".</summary>
    Key,

    /// <summary>The role root.</summary>
    Root,

    /// <summary>Covered by another test.</summary>
    Elsewhere,
}

namespace WebEtcd.Shared.Values;

/// <summary>What a member is called in pages, findings, events and answers.</summary>
public static class MemberText
{
    /// <summary>Returns the name, or else the ID in hexadecimal, as etcdctl takes it.</summary>
    /// <param name="name">Empty for a member that has not started yet; null for one that is not known.</param>
    /// <remarks>The replicated tenures order founders by this text, so all releases must agree on it.</remarks>
    public static string NameOrId(string? name, ulong id) => string.IsNullOrEmpty(name) ? Units.MemberId(id) : name;

    /// <summary>Whether a result of <see cref="NameOrId"/> is the ID.</summary>
    public static bool IsId(string nameOrId, ulong id) => nameOrId == Units.MemberId(id);
}

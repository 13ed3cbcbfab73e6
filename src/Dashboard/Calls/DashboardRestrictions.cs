namespace WebEtcd.Dashboard.Calls;

/// <summary>Restrictions of the dashboard for all users. They do not apply to the APIs.</summary>
public sealed class DashboardRestrictions
{
    /// <summary>Pages cannot change anything. Default: false.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Why pages cannot change anything. Default: null, which names the flag <c>--ui=read-only</c>.</summary>
    public string? ReadOnlyReason { get; init; }

    /// <summary>The values of keys with one of these prefixes are neither shown nor written. Default: none.</summary>
    public IReadOnlyList<byte[]> MaskedPrefixes { get; init; } = [];
}

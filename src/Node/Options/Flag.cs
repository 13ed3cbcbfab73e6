using WebEtcd.Cli;

namespace WebEtcd.Node.Options;

/// <summary>A flag of the server.</summary>
/// <param name="Section">Heading in the help text.</param>
internal sealed record Flag(string Section, FlagKind Kind, string Name, string? Default, string Help, Action<NodeOptions, string> Set)
    : Flag<NodeOptions>(Name, Default, Help, Set)
{
    /// <summary>Whether a number without a unit in a configuration file means nanoseconds.</summary>
    public bool IsDuration { get; init; }

    /// <summary>Whether an empty value means the default, as in etcd.</summary>
    public bool EmptyIsDefault { get; init; }

    /// <summary>Whether a repetition on the command line adds to the list, where it would otherwise replace it.</summary>
    public bool IsCumulative { get; init; }

    /// <summary>A larger number is lowered to this one with a warning, because etcd accepts it.</summary>
    public long? LoweredTo { get; init; }

    /// <summary>Returns warnings about an accepted value.</summary>
    public Func<string, IEnumerable<string>>? Warnings { get; init; }

    /// <summary>Returns the environment variable that has the same effect as a flag. The names are etcd's.</summary>
    public static string EnvironmentName(string flag) => "ETCD_" + flag.ToUpperInvariant().Replace('-', '_');
}

/// <summary>Decides whether a node starts although it ignores a value of the flag; see <see cref="IgnoredSettings"/>.</summary>
internal enum FlagKind
{
    /// <summary>Without the value, the node is no less safe than intended, so it only warns.</summary>
    Ordinary,

    /// <summary>The flag protects data, access or secrets, so the node refuses to start.</summary>
    Safety,
}

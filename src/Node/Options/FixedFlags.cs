using WebEtcd.Cli;

namespace WebEtcd.Node.Options;

/// <summary>Flags of etcd whose value cannot be changed here. Any other value is ignored with a warning, or is an error.</summary>
internal static class FixedFlags
{
    private const string NoDiscovery = "Discovery is not supported; give --initial-cluster or --join.";
    private const string OnlyWithData = "Discovery is not supported. A member with data does not need it, and one without data does not start.";
    private const string NoProxy = "There is no proxy mode, so it has no effect.";
    private const string NoV2 = "There is no v2 API, so it has no effect.";
    private const string NoRotation = "Log rotation is left to the system (logrotate, journald, the container's runtime), so it has no effect.";
    private const string NoBolt = "There is no bbolt database here, so it has no effect.";
    private const string NoPprof =
        "There is no /debug/pprof, so it has no effect. See 'A node is slow or hangs' in docs/troubleshooting.md for perf and gdb.";

    private static readonly string[] EmptyValue = [""];
    private static readonly string[] OffValue = ["false"];
    private static readonly string[] OnValue = ["true"];

    public static readonly IReadOnlyList<FixedFlag> Flags =
    [
        .. IgnoreOthers(OnlyWithData, EmptyValue, "discovery", "discovery-srv", "discovery-endpoints", "discovery-token", "discovery-config")
            .Select(flag => flag with { AsksForDiscovery = true }),
        .. IgnoreOthers(NoDiscovery, ["", "proxy", "exit"], "discovery-fallback"),
        .. IgnoreOthers(NoDiscovery, EmptyValue, "discovery-proxy", "discovery-srv-name", "discovery-cacert", "discovery-cert", "discovery-key", "discovery-user", "discovery-password"),
        .. IgnoreOthers(NoDiscovery, EmptyValue, "discovery-dial-timeout", "discovery-request-timeout", "discovery-keepalive-time", "discovery-keepalive-timeout"),
        .. IgnoreOthers(NoDiscovery, OffValue, "discovery-insecure-transport", "discovery-insecure-skip-tls-verify"),
        .. IgnoreOthers(NoV2, OffValue, "enable-v2"),
        .. RejectOthers("There is no v2 API.", ["", "false"], "experimental-enable-v2v3"),
        .. IgnoreOthers(NoV2, EmptyValue, "v2-deprecation"),
        .. RejectOthers("There is no proxy mode.", ["off"], "proxy"),
        .. IgnoreOthers(NoProxy, ["", "0", "1000", "5000", "30000"], "proxy-failure-wait", "proxy-refresh-interval", "proxy-dial-timeout", "proxy-write-timeout", "proxy-read-timeout"),
        .. IgnoreOthers(NoPprof, OffValue, "enable-pprof"),
        .. IgnoreOthers(NoRotation, OffValue, "enable-log-rotation"),
        .. IgnoreOthers(NoRotation, EmptyValue, "log-rotation-config-json"),
        .. RejectOthers("The logger cannot be chosen.", ["zap"], "logger"),
        .. IgnoreOthers("Clients may ping at any rate short of a flood, so it has no effect.", ["5s"], "grpc-keepalive-min-time"),
        .. IgnoreOthers("The timeouts between members cannot be set, so it has no effect.", ["5s"], "raft-read-timeout", "raft-write-timeout"),
        .. IgnoreOthers("Socket options cannot be set, so it has no effect.", OffValue, "socket-reuse-port", "socket-reuse-address"),
        .. IgnoreOthers("Socket options cannot be set, so it has no effect.", EmptyValue, "socket-options"),
        .. IgnoreOthers(NoBolt, EmptyValue, "backend-bbolt-freelist-type", "backend-batch-interval", "backend-batch-limit"),
        .. IgnoreOthers(NoBolt, EmptyValue, WithExperimentalNames("bootstrap-defrag-threshold-megabytes", "compaction-batch-limit", "compaction-sleep-interval")),
        .. IgnoreOthers(NoBolt, OnValue, "experimental-txn-mode-write-with-shared-buffer"),
        .. IgnoreOthers("A downgrade ends when it is cancelled, without periodic checks, so it has no effect.", EmptyValue, WithExperimentalNames("downgrade-check-time")),
        .. IgnoreOthers("The leader compares all members within seconds of every compaction, so it has no effect.", EmptyValue, WithExperimentalNames("compact-hash-check-time")),
        .. IgnoreOthers("Members are compared at their start and after every compaction, not at an interval, so it has no effect.", ["0s"], WithExperimentalNames("corrupt-check-time")),
        .. IgnoreOthers("Snapshots and WAL segments are deleted as soon as no member needs them, so it has no effect.", ["5"], "max-snapshots", "max-wals"),
        .. IgnoreOthers("Requests continue during a defragmentation, so it has no effect.", OffValue, "experimental-stop-grpc-service-on-defrag"),
        .. IgnoreOthers("These checks are always on, so it has no effect.", OnValue, "experimental-initial-corrupt-check", "experimental-compact-hash-check-enabled"),
        .. IgnoreOthers("Lease checkpoints are always on, so it has no effect.", OnValue, "experimental-enable-lease-checkpoint", "experimental-enable-lease-checkpoint-persist"),
        .. IgnoreOthers("Locking memory is not supported, so it has no effect.", OffValue, WithExperimentalNames("memory-mlock")),
        .. IgnoreOthers("Addresses of clients are not compared with the names in their certificates, so it has no effect.", EmptyValue, "skip-client-san-verification", "skip-client-san-verify"),
        .. IgnoreOthers("Every acknowledged write is on disk, so it has no effect.", OffValue, "unsafe-no-fsync"),
    ];

    private static IEnumerable<FixedFlag> RejectOthers(string reason, string[] accepted, params string[] names) => names.Select(name => new FixedFlag(name, accepted, reason, IsRefused: true));

    private static IEnumerable<FixedFlag> IgnoreOthers(string reason, string[] accepted, params string[] names) => names.Select(name => new FixedFlag(name, accepted, reason, IsRefused: false));

    /// <summary>Returns each name, and its earlier name with the prefix experimental-.</summary>
    private static string[] WithExperimentalNames(params string[] names) => [.. names, .. names.Select(name => "experimental-" + name)];
}

/// <summary>A flag of etcd whose value cannot be changed here.</summary>
/// <param name="Name">The name, without dashes.</param>
/// <param name="Accepted">Values that match what the server always does.</param>
/// <param name="Reason">Why other values are refused or have no effect.</param>
/// <param name="IsRefused">Whether other values are an error, since ignoring them would be wrong or unsafe. If false, they only log a warning.</param>
internal sealed record FixedFlag(string Name, IReadOnlyList<string> Accepted, string Reason, bool IsRefused)
{
    /// <summary>Whether other values stop a member without data, which would bootstrap a cluster of its own.</summary>
    public bool AsksForDiscovery { get; init; }

    /// <summary>Whether the flag may be given without a value.</summary>
    public bool IsSwitch => Accepted.Any(value => value is "true" or "false");

    /// <summary>Whether a number without a unit in a configuration file means nanoseconds.</summary>
    public bool IsDuration => Accepted.Any(value => FlagText.TryParseDuration(value, out _));

    /// <summary>Whether the text is an accepted value, in any spelling.</summary>
    public bool Accepts(string text) => Accepted.Any(value => value == text || IsSameSwitch(value, text) || IsSameDuration(value, text));

    private static bool IsSameSwitch(string value, string text) =>
        FlagText.TryParseBoolean(value, out bool first) && FlagText.TryParseBoolean(text, out bool second) && first == second;

    private static bool IsSameDuration(string value, string text) =>
        FlagText.TryParseDuration(value, out TimeSpan first) && FlagText.TryParseDuration(text, out TimeSpan second) && first == second;
}

/// <summary>The gates of etcd's --feature-gates. No gate can be changed here.</summary>
internal static class FeatureGates
{
    /// <summary>The fixed value of each gate.</summary>
    private static readonly Dictionary<string, bool> FixedValues = new(StringComparer.Ordinal)
    {
        ["InitialCorruptCheck"] = true,
        ["CompactHashCheck"] = true,
        ["LeaseCheckpoint"] = true,
        ["LeaseCheckpointPersist"] = true,
        ["TxnModeWriteWithSharedBuffer"] = true,
        ["FastLeaseKeepAlive"] = true,
        ["StopGRPCServiceOnDefrag"] = false,
        ["SetMemberLocalAddr"] = false,
        ["PriorityRequest"] = false,
        ["AllAlpha"] = false,
        ["AllBeta"] = false,
    };

    /// <summary>Returns a warning for each gate that is set to another value than its fixed value.</summary>
    /// <exception cref="FlagFormatException">The text is not a list of gates.</exception>
    public static IEnumerable<string> FindWarnings(string text) => [.. FlagText.ParseList(text).Select(FindWarning).OfType<string>()];

    private static string? FindWarning(string gate)
    {
        string[] parts = gate.Split('=', 2, StringSplitOptions.TrimEntries);
        if (parts.Length != 2 || !FlagText.TryParseBoolean(parts[1], out bool isOn))
        {
            throw new FlagFormatException($"must be a list of name=true or name=false, not {gate}");
        }

        if (!FixedValues.TryGetValue(parts[0], out bool value))
        {
            return $"{parts[0]} is no feature gate that webetcd knows, so it has no effect.";
        }

        return value == isOn ? null : $"{parts[0]} is always {(value ? "on" : "off")}, so it has no effect.";
    }
}

using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

internal sealed class ChangesOptions() : ClientOptions<ChangesOptions>("changes", Usage, Flags)
{
    private const string Usage = $"""
        Usage: webetcd changes [flags]
        Shows who changed which keys, and when: the latest changes, or those in a time range. The oldest change comes first.
        It asks the first member of --endpoints that answers, and moves on to the next if that one fails.
        {VariablesHelp}
        """;

    private const int DefaultLimit = 100;

    private static readonly Flag<ChangesOptions>[] Flags =
    [
        new("prefix", "", "Only keys with this prefix.", (o, v) => o.Query["key"] = v),
        new("key", "", "Only this key. With --cert and without --key-file, it is the private key, as in etcdctl.", (o, v) => o._key = v),
        FilterFlag("contains", "Only keys that contain this text."),
        new("since", "", $"Only changes from this time on: {TimeText.Forms}.", (o, v) => o._since = o.ParseTime(v)),
        new("until", "", "Only changes up to this time. Without a day or a year, it is never before --since.", (o, v) => o._until = (v, o.ParseTime(v))),
        FilterFlag("user", "Only changes by this user. With a password and without --login, it logs in, as in etcdctl."),
        FilterFlag("address", "Only changes from this address, or from all addresses that begin with this text, such as 10.0."),
        FilterFlag("client", "Only changes by clients with this text in their name."),
        FilterFlag("note", "Only changes with this text in their note."),
        FilterFlag("way", "Only changes made through this API: grpc, rest, dashboard, lease-expiry or server."),
        FilterFlag("kind", "Only create, update or delete."),
        new(
            "limit", "100", "Maximum number of changes; older changes are left out. With --since, the default is no limit.",
            (o, v) => o.MaxChanges = FlagText.ParseCount(v, 1)),
        new("diff", "false", "Show how each value has changed, with secrets hidden.", (o, v) => o.ShowsValues = FlagText.ParseBoolean(v))
        {
            IsSwitch = true,
        },
        new("follow", "false", "Keep streaming new changes.", (o, v) => o.FollowsNewChanges = FlagText.ParseBoolean(v)) { IsSwitch = true, Aliases = ["f"] },
        new("write-out", "simple", "simple, or json for one object per line.", (o, v) => o.WritesJson = FlagText.ParseChoice(v, "simple", "json") == "json")
        {
            Aliases = ["w"],
            Repeats = Repeats.AsInEtcd,
        },
    ];

    private DateTimeOffset _now;
    private TimeZoneInfo? _zone;
    private string? _unknownZone;
    private DateTimeOffset? _since;
    private (string Text, DateTimeOffset Time)? _until;
    private string? _key;
    private Func<string, string?>? _variables;

    /// <summary>The value of --user if it was taken for <c>name:password</c>, but may be a name with a colon; otherwise null.</summary>
    public string? AmbiguousUser { get; private set; }

    /// <summary>The parameters of the request to the REST API.</summary>
    public Dictionary<string, string> Query { get; } = new() { ["key"] = "", ["prefix"] = "true" };

    /// <summary>Maximum number of past changes; null for all.</summary>
    public int? MaxChanges { get; private set; }

    /// <summary>Whether the user has not chosen <see cref="MaxChanges"/>, and so may not know of it.</summary>
    public bool IsLimitDefault { get; private set; }

    public bool FollowsNewChanges { get; private set; }

    public bool ShowsValues { get; private set; }

    public bool WritesJson { get; private set; }

    protected override Func<string, string?>? Variables => _variables;

    /// <param name="now">The current time, in the time zone of the user.</param>
    /// <param name="zone">The time zone of the user, whose offset may be another on other days; null for the offset of <paramref name="now"/>.</param>
    /// <param name="unknownZone">See <see cref="TerminalZone.FindUnknown()"/>.</param>
    public static ChangesOptions Parse(
        string[] args, DateTimeOffset now, TimeZoneInfo? zone = null, string? unknownZone = null, Func<string, string?>? variables = null)
    {
        var options = new ChangesOptions { _now = now, _zone = zone, _unknownZone = unknownZone, _variables = variables };
        options.ReadClientArguments(args);
        if (options._since is { } since)
        {
            options.Query["since"] = TerminalZone.ToParameter(since);
        }

        if (options._until is { } until)
        {
            DateTimeOffset end = TimeText.ResolveEnd(until.Text, until.Time, options._since, zone);
            options.Query["until"] = TerminalZone.ToParameter(end);
            if (end != until.Time && ChangeListGaps.ExplainLaterEnd(end, now) is { } laterEnd)
            {
                options.Warnings.Add(laterEnd);
            }
        }

        if (unknownZone is not null && options is { WritesJson: false, Errors.Count: 0 })
        {
            options.Warnings.Add($"The time zone of TZ={unknownZone} cannot be loaded, so times are printed in UTC.");
        }

        options.IsLimitDefault = options.MaxChanges is null;
        options.MaxChanges ??= options.Query.ContainsKey("since") ? null : DefaultLimit;
        return options;
    }

    /// <summary>--key and --user are filters here. They have the meaning of the other commands where a filter could not work.</summary>
    protected override void ResolveSharedNames()
    {
        if (Tls is { CertificateFile: not null, KeyFile: null })
        {
            Tls = Tls with { KeyFile = _key };
        }
        else if (_key is not null)
        {
            Query["key"] = _key;
            Query["prefix"] = "false";
        }

        if (Login is null && Query.TryGetValue("user", out string? user) && (Password is not null || user.Contains(':', StringComparison.Ordinal)))
        {
            Login = user;
            AmbiguousUser = Password is null ? user : null;
            Query.Remove("user");
        }
    }

    /// <summary>A flag whose value is passed on as the parameter of the REST API with the same name.</summary>
    private static Flag<ChangesOptions> FilterFlag(string name, string help) => new(name, "", help, (o, v) => o.Query[name] = v);

    private DateTimeOffset ParseTime(string text) => TerminalZone.Parse(text, _now, _zone, _unknownZone);
}

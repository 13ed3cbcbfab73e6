using System.Text;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Busiest;
using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Dashboard.Pages.Leases;
using WebEtcd.Dashboard.Pages.Logs;
using WebEtcd.Dashboard.Pages.Members;
using WebEtcd.Dashboard.Pages.Metrics;
using WebEtcd.Dashboard.Pages.RaftLog;
using WebEtcd.Dashboard.Pages.SlowRequests;
using WebEtcd.Dashboard.Pages.Storage;
using WebEtcd.Dashboard.Pages.Watchers;
using WebEtcd.Dashboard.Security;
using WebEtcd.Fuzz.Tests.Engine;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Search;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Values;

namespace WebEtcd.Fuzz.Tests.Targets;

/// <summary>Text that users type: options, times, sizes, addresses and patterns.</summary>
internal static class TextTargets
{
    private static readonly DateTimeOffset Now = new(2026, 3, 29, 1, 30, 0, TimeSpan.Zero);

    private static readonly TimeZoneInfo Zone = TimeZoneInfo.CreateCustomTimeZone("Fuzz", TimeSpan.FromHours(13), null, null);

    public static Target[] List { get; } =
    [
        new("options", Options, OptionSeeds) { WordsOf = ["WebEtcd.Node.Options"], Weight = 3 },
        new("time-and-size", TimeAndSize, TimeSeeds) { WordsOf = ["WebEtcd.Shared.Values.TimeText", "WebEtcd.Shared.Values.SizeText"] },
        new("addresses", Addresses, AddressSeeds) { WordsOf = ["WebEtcd.Dashboard.Navigation", "Address"], Weight = 2 },
        new("replacer", Replace, () => Target.Texts("(a|b)+c?\n$1-${0}$$\nabc ab\nB", @"\b(?<n>\d{1,3})\.|^$" + "\n${n}\n1.22.", "a\nb\nAa")) { Weight = 2 },
    ];

    /// <param name="input">A configuration file, or flags or variables in lines.</param>
    public static void Options(byte[] input)
    {
        // The parser opens some of the files that options name. An escape of YAML could hide such a name.
        string text = Encoding.UTF8.GetString(input);
        if (text.Contains("file", StringComparison.OrdinalIgnoreCase) || text.Contains('\\', StringComparison.Ordinal))
        {
            return;
        }

        string[] lines = text.Split('\n');
        Dictionary<string, string?> variables = [];
        foreach (string[] pair in lines.Select(line => line.TrimStart('-').Split('=', 2)))
        {
            variables[Flag.EnvironmentName(pair[0])] = pair.ElementAtOrDefault(1);
        }

        Allocation.Limit(() => NodeOptionsParser.Parse(lines, new Dictionary<string, string?>()));
        Allocation.Limit(() => NodeOptionsParser.Parse([], variables));
        ConfigFile(input);
    }

    public static void ConfigFile(byte[] input) => Allocation.Limit(
        () => NodeOptionsParser.Parse(["--config-file=a.yaml"], new Dictionary<string, string?>(), readFile: _ => Encoding.UTF8.GetString(input)));

    public static void TimeAndSize(byte[] input)
    {
        string text = Encoding.UTF8.GetString(input);
        Assert.InRange(SizeText.Parse(text) ?? 0, 0, SizeText.MaxBytes);
        TimeText.IsAge(text);
        TimeText.TryParse(text, Now, out _, isFuture: true);
        TimeText.ExplainUnknownZone(text);
        TimeText.ExplainAmbiguity(text, Now, Zone);
        TimeText.Advise(text, Now, Zone);
        if (TimeText.TryParse(text, Now, out DateTimeOffset end, Zone))
        {
            TimeText.ResolveEnd(text, end, Now, Zone);
        }
    }

    public static void Addresses(byte[] input)
    {
        string address = Encoding.UTF8.GetString(input);
        RequireStableLink(address, KeysAddress.Parse, page => page.Link);
        RequireStableLink(address, ChangesAddress.Parse, page => page.Link);
        RequireStableLink(address, CopyAddress.Parse, page => page.Link);
        RequireStableLink(address, DiffAddress.Parse, page => page.Link);
        RequireStableLink(address, LeasesAddress.Parse, page => page.Link);
        RequireStableLink(address, RestoreAddress.Parse, page => page.Link);
        RequireStableLink(address, BusiestAddress.Parse, page => page.Link);
        RequireStableLink(address, WatchersAddress.Parse, page => page.Link);
        RequireStableLink(address, QueuesAddress.Parse, page => page?.Link ?? "");
        Assert.StartsWith("/ui", ReturnAddress.Of(address) ?? "/ui", StringComparison.Ordinal);

        // These pages get their parameters one by one.
        string?[] values = [.. address.Split('&').Select(parameter => parameter.Split('=')[^1]), null, null, null, null, null];
        _ = AccessAddress.Parse(values[0], values[1], values[2], values[3], values[4], values[5]).Link;
        _ = ElectionsAddress.Parse(values[0], values[1], values[2], values[3], values[4]).Link;
        _ = LogsAddress.Parse(values[0], values[1], values[2], values[3], values[4]).Link;
        _ = MetricsAddress.Parse(values[0], values[1], values[2], values[3]).Link;
        _ = SlowRequestsAddress.Parse(values[0], values[1], values[2]).Link;
        _ = MembersAddress.Parse(values[0], values[1]).Link;
        _ = StorageAddress.Parse(values[0], values[1]).Link;
        _ = RaftLogAddress.Parse(values[0]).Link;
    }

    /// <param name="input">A pattern and a replacement in a line each, and then the text.</param>
    public static void Replace(byte[] input)
    {
        if (Encoding.UTF8.GetString(input).Split('\n', 3) is not [[_, ..] find, var replacement, var text])
        {
            return;
        }

        bool matchesCase = input.Length % 2 == 1;
        string? Replaced(string with, bool isPattern, int mostCharacters) =>
            new TextReplacer(find, with, isPattern, matchesCase, TimeSpan.FromSeconds(2)).Replace(text, mostCharacters, null, default);

        Target.Accepts<EtcdException>(() => Assert.InRange(Replaced(replacement, isPattern: true, 1000)?.Length ?? 0, 0, 1000));
        Target.Accepts<EtcdException>(() => Assert.Equal(
            text.Replace(find, "$0", SearchPattern.ComparisonOf(matchesCase)), Replaced("$0", isPattern: false, int.MaxValue)));
        string? replaced = null;
        if (Target.Accepts<EtcdException>(() => replaced = Replaced("<$0>", isPattern: true, int.MaxValue)))
        {
            var hidden = HiddenMarks.Of(find, isPattern: true);
            Assert.Equal(SearchPattern.Parse(find, true, matchesCase)!.Untimed.Replace(Without(hidden, text), "<$0>"), Without(hidden, replaced!));
            Assert.Equal(text.Where(letter => letter is not ('<' or '>')), replaced!.Where(letter => letter is not ('<' or '>')));
        }
    }

    private static string Without(HiddenMarks hidden, string text)
    {
        string rest = hidden.OrderMark && text.StartsWith('\uFEFF') ? text[1..] : text;
        return hidden.Returns ? rest.Replace("\r\n", "\n", StringComparison.Ordinal) : rest;
    }

    /// <summary>A page that follows its own link must arrive at that link.</summary>
    private static void RequireStableLink<T>(string address, Func<string, T> parse, Func<T, string> linkOf)
    {
        string link = linkOf(parse(linkOf(parse(address))));
        string next = linkOf(parse(link));

        // The mark of a long key needs a store. Without one, it is resolved only until the garbage collector finds its key.
        if (!LongKeys.HasMark(Uri.UnescapeDataString(link)) && !LongKeys.HasMark(Uri.UnescapeDataString(next)))
        {
            Assert.Equal(link, next);
        }
    }

    private static IEnumerable<byte[]> OptionSeeds() => Target.Texts(
        "--name=a\n--initial-cluster=a=http://127.0.0.1:1,b=https://[::1]:2\n--listen-client-urls=unix://a:1\n--memory-limit=1GiB",
        "--auto-compaction-retention=1h30m\n--auto-compaction-mode=periodic\n--auth-token=jwt,sign-method=HS256,ttl=5m\n--heartbeat-interval\n0x10",
        "--backup-dir=s3://a/b\n--backup-schedule=0 3 * * *\n--follow=http://127.0.0.1:1\n--cors=*\n--log-outputs=stderr",
        "name: a\nelection-timeout: 1000\ncors: [a, b]\npeer-transport-security:\n  auto-tls: true\n  allowed-cn: [c]\ndiscovery-config: {token: ''}\n");

    private static IEnumerable<byte[]> TimeSeeds() =>
        Target.Texts("2026-03-29T02:30:00.5+01:00", "2026-03-29 02:30", "14:05", "1h30m ago", "yesterday 9:00", "5 days", "1.5GiB", "200 kB");

    private static IEnumerable<byte[]> AddressSeeds() => Target.Texts(
        "/ui/keys?prefix=%2Fa%2F&key=%2Fa%2F%5Cxff&find=b&rev=3-5&at=YQ&sort=size", "/ui/changes?from=1&to=5&with=folder&lease=1f#a", "5m&1f&table&1767323045",
        "?from=" + new string('a', 4097));
}

using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>The flags of <c>doctor</c> that name copies of the data beside the running members.</summary>
internal sealed class CopyFlags
{
    /// <summary>Whether to compare also while the cluster serves.</summary>
    public bool AlwaysCompares { get; set; }

    public IReadOnlyList<string> DataDirectories { get; set; } = [];

    public string? BackupPlace { get; set; }

    public string? BackupKeyFile { get; set; }

    public string? S3Endpoint { get; set; }

    public string? S3Region { get; set; }

    public bool NamesFiles => DataDirectories.Count > 0 || BackupPlace is not null;

    public static IEnumerable<Flag<T>> Of<T>(Func<T, CopyFlags> flags)
    {
        yield return new(
            "compare", "false",
            "Compare the data of the members and their backups, and say how to recover from the newest copy.\n    This happens by itself if no member has a quorum.",
            (o, v) => flags(o).AlwaysCompares = FlagText.ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            "data-dir", "",
            "Also compare these data directories of stopped members, separated by commas. They are only read.",
            (o, v) => flags(o).DataDirectories = FlagText.ParseList(FlagText.RequireText(v)));
        yield return new(
            "backup-dir", "",
            "Also compare the backups in this directory or s3://bucket/folder. Running members read their own.",
            (o, v) => flags(o).BackupPlace = FlagText.RequireText(v));
        yield return new("backup-key-file", "", "File with the secret of encrypted backups.", (o, v) => flags(o).BackupKeyFile = FlagText.RequireText(v));
        yield return new("backup-s3-endpoint", "", "URL of an S3-compatible store.", (o, v) => flags(o).S3Endpoint = FlagText.RequireText(v)) { IsSecret = true };
        yield return new("backup-s3-region", "", "Region of the S3 bucket.", (o, v) => flags(o).S3Region = FlagText.RequireText(v));
    }
}

/// <summary>Reads the directories and backups that the flags name. Only the server's code can read them.</summary>
/// <param name="revisions">The revisions whose times are wanted.</param>
internal delegate Task<IReadOnlyList<CopyListing>> LocalCopyReader(CopyFlags flags, IReadOnlyList<long> revisions);

/// <summary>The part of <c>doctor</c> that collects all copies of the data, and prints which is the newest.</summary>
/// <param name="login">Name and password, separated by a colon.</param>
internal sealed class CopyComparison(IReadOnlyList<Uri> endpoints, ClientTls tls, string? login, CopyFlags flags, LocalCopyReader? readLocal)
{
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A bucket may have many thousands of files to list.</summary>
    private static readonly TimeSpan BackupTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Returns false unless the cluster serves the newest copy. Unless the flags ask for more, it is silent while a member serves.</summary>
    public async Task<bool> RunAsync(TextWriter output)
    {
        CopyListing[] members = await Task.WhenAll(endpoints.Select(endpoint => AskAsync(endpoint, readsBackups: false, [])));
        DataCopy[] running = [.. members.SelectMany(listing => listing.Copies)];
        if (!flags.AlwaysCompares && !flags.NamesFiles && (running.Length == 0 || Array.Exists(running, copy => copy.IsServing)))
        {
            return true;
        }

        // The first round finds the last revisions. The second one asks each copy for its times of these.
        Uri[] answering = [.. endpoints.Where((_, number) => members[number].Copies.Count > 0)];
        CopyListing[] first = await ReadAllAsync(answering, []);
        DataCopy[] copies = [.. first.SelectMany(listing => listing.Copies).DistinctBy(KeyOf)];
        long[] revisions = [.. copies.Select(copy => copy.Summary.Revision).Distinct()];
        CopyListing[] second = copies.Length > 1 ? await ReadAllAsync(answering, revisions) : [];
        ILookup<string, DataCopy> timed = second.SelectMany(listing => listing.Copies).ToLookup(KeyOf);
        var all = new CopyListing(
            [.. copies.Select(copy => timed[KeyOf(copy)].FirstOrDefault() is { } again ? copy with { Times = again.Times } : copy)],
            [.. first.SelectMany(listing => listing.MemberNames).Distinct()],
            [.. members.Concat(first).Concat(second).SelectMany(listing => listing.Problems).Distinct()]);

        CopyChoice? choice = copies.Length == 0 ? null : CopyRules.Choose(all.Copies);
        foreach (string line in CopyText.LinesOf(all, choice))
        {
            await output.WriteLineAsync(line);
        }

        return choice is { Outcome: CopyOutcome.Newest, Newest.IsServing: true };
    }

    /// <summary>Members that share a place list the same backups. Two places may have the same path, on different machines.</summary>
    private static string KeyOf(DataCopy copy) => copy.Kind == CopyKind.Backup
        ? $"{copy.Name} {copy.AppliedIndex}"
        : $"{copy.Kind} {copy.Name} {copy.DataDirectory}";

    private async Task<CopyListing[]> ReadAllAsync(Uri[] members, long[] revisions) =>
    [
        .. await Task.WhenAll(members.Select(endpoint => AskAsync(endpoint, readsBackups: true, revisions))),
        .. readLocal is null ? [] : await readLocal(flags, revisions),
    ];

    private async Task<CopyListing> AskAsync(Uri endpoint, bool readsBackups, long[] revisions)
    {
        try
        {
            using var timeout = new CancellationTokenSource(readsBackups ? BackupTimeout : MemberTimeout);
            using var remote = new CopyRemote(endpoint, tls);
            return await remote.ListAsync(login, readsBackups, revisions, timeout.Token);
        }
        catch (OperationCanceledException) when (readsBackups)
        {
            CopyListing own = await AskAsync(endpoint, readsBackups: false, revisions);
            return own with { Problems = [.. own.Problems, $"{UrlText.Of(endpoint)} has not read its backups within a minute."] };
        }
        catch (Exception error) when (error is HttpRequestException or IOException or UnauthorizedAccessException or OperationCanceledException
            or JsonException or CryptographicException or KeyNotFoundException)
        {
            string reason = error switch
            {
                OperationCanceledException => "it did not answer",
                HttpRequestException { StatusCode: HttpStatusCode.NotFound or HttpStatusCode.ServiceUnavailable } or KeyNotFoundException =>
                    "it waits, or runs an earlier release",
                _ => tls.Describe(error, endpoint).TrimEnd('.'),
            };
            return new CopyListing([], [], [$"{UrlText.Of(endpoint)}: {reason}."]);
        }
    }
}

/// <summary>Asks a member for its copies.</summary>
internal sealed class CopyRemote(Uri endpoint, ClientTls tls) : MemberRemote(endpoint, tls, "webetcd-doctor")
{
    /// <summary>Sends the password with the request, since a member without a quorum issues no token.</summary>
    public async Task<CopyListing> ListAsync(string? login, bool readsBackups, long[] revisions, CancellationToken cancellation)
    {
        if (login is not null)
        {
            SendPassword(login);
        }

        var address = new Uri($"{RestRoot}/copies?backups={readsBackups}&revisions={string.Join(',', revisions)}", UriKind.Relative);
        using HttpResponseMessage response = await Http.GetAsync(address, cancellation);
        JsonElement answer = await ReadJsonAsync(response, cancellation);
        return new CopyListing([.. answer.GetProperty("copies").EnumerateArray().Select(CopyOf)], TextsOf("members"), TextsOf("problems"));

        string[] TextsOf(string name) => [.. answer.GetProperty(name).EnumerateArray().Select(text => text.ToString())];
    }

    private static DataCopy CopyOf(JsonElement copy)
    {
        long Number(string name) => copy.GetProperty(name).GetInt64();
        string Text(string name) => copy.GetProperty(name).ToString();

        var summary = new CopySummary(Number("revision"), Number("lastWriteMs"), Number("keys"), (ulong)Number("term"), (ulong)Number("lastIndex"));
        return new DataCopy(Text("kind") == "backup" ? CopyKind.Backup : CopyKind.Member, Text("name"), summary, (ulong)Number("appliedIndex"))
        {
            Times = copy.GetProperty("times").EnumerateArray()
                .ToDictionary(time => time.GetProperty("revision").GetInt64(), time => time.GetProperty("timeMs").GetInt64()),
            IsServing = copy.GetProperty("serving").GetBoolean(),
            StoreDiffers = copy.GetProperty("storeDiffers").GetBoolean(),
            DataDirectory = Text("dataDirectory"),
            RestoreArguments = Text("restoreArguments"),
        };
    }
}

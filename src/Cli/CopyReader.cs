using System.Globalization;
using System.Net;
using System.Reflection;
using System.Text.Json;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>A connection to the client port of a member.</summary>
internal interface IMemberRoutes : IDisposable
{
    /// <summary>Reads a route of <c>/api/v1</c>.</summary>
    Task<JsonElement> ReadAsync(string route, string? login, CancellationToken cancellation);

    /// <summary>Returns an empty text if the answer names no release.</summary>
    Task<string> ReadReleaseAsync(CancellationToken cancellation);
}

/// <summary>Reads the copies of members over their REST API, and the files that the flags of <c>doctor</c> name.</summary>
/// <param name="login">Name and password, separated by a colon, or the token of the options.</param>
internal sealed class CopyReader(DoctorOptions options, string? login, LocalCopyReader? readLocal) : ICopyReader
{
    /// <summary>A bucket may have many thousands of files to list.</summary>
    public static readonly TimeSpan BackupTimeout = TimeSpan.FromMinutes(1);

    private const string WithoutState = "its release cannot report the state of its data";

    private static readonly string s_ownRelease =
        Assembly.GetEntryAssembly()?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "";

    /// <summary>The simulation puts its own network here.</summary>
    public Func<Uri, IMemberRoutes> Connect { get; init; } = url => new DoctorRemote(url, options);

    /// <summary>False once a named data directory was found damaged, or could not be read and checked to its end.</summary>
    public bool AreDirectoriesIntact { get; private set; } = true;

    public async Task<IReadOnlyList<CopyListing>> ReadFilesAsync(IReadOnlyList<long> revisions)
    {
        IReadOnlyList<CopyListing> listings = readLocal is null ? [] : await readLocal(options.Copies, revisions);
        AreDirectoriesIntact &= listings.Take(options.Copies.DataDirectories.Count)
            .All(listing => listing is { Problems: [], Copies: [{ State.Damage: null }] });
        return listings;
    }

    public async Task<MemberReply> AskAsync(MemberAddress address, bool readsBackups, IReadOnlyList<long> revisions)
    {
        string? ownLogin = address.GetsPassword ? login : null;
        try
        {
            using var timeout = new CancellationTokenSource(readsBackups ? BackupTimeout : DoctorRemote.AnswerTimeout);
            using IMemberRoutes remote = Connect(address.Url);

            // An old release may lack all other routes.
            string release = await remote.ReadReleaseAsync(timeout.Token);
            if (MemberReleases.IsTooOld(release, s_ownRelease))
            {
                return OfOldRelease(address, MemberReleases.Explain(release, s_ownRelease), name: "");
            }

            try
            {
                string route = $"copies?backups={readsBackups}&revisions={string.Join(',', revisions)}";
                JsonElement answer = await remote.ReadAsync(route, ownLogin, timeout.Token);

                // A proxy may have hidden the release.
                if (!answer.TryGetProperty("state", out JsonElement body) || !body.TryGetProperty("unconfirmedLeader", out _))
                {
                    return OfOldRelease(address, WithoutState, answer.GetProperty("copies")[0].GetProperty("name").ToString());
                }

                MemberState state = StateOf(body);
                DataCopy[] copies = [.. answer.GetProperty("copies").EnumerateArray().Select(CopyOf)];
                copies[0] = copies[0] with { State = state, IsServing = copies[0].IsServing && !state.HasUnconfirmedLeader };
                var listing = new CopyListing(copies, TextsOf(answer, "problems"))
                {
                    Faults = [.. ItemsOf(answer, "backupFaults").Select(FaultOf)],
                    KeptFolders = [.. ItemsOf(answer, "keptFolders").Select(path => path.ToString())],
                };
                return new MemberReply(address, copies[0].Name, listing);
            }
            catch (HttpRequestException error) when (error.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.ServiceUnavailable)
            {
                JsonElement findings = await remote.ReadAsync("findings", login: null, timeout.Token);
                return ReplyWithoutCopy(address, findings, isWaiting: error.StatusCode == HttpStatusCode.ServiceUnavailable);
            }
        }
        catch (OperationCanceledException) when (readsBackups)
        {
            MemberReply own = await AskAsync(address, readsBackups: false, revisions);
            string problem = $"{UrlText.Of(address.Url)} did not finish reading its backups within a minute.";
            return own with { Listing = own.Listing with { Faults = [BackupFault.OfPlace(problem)] } };
        }
        catch (Exception error) when (DoctorRemote.IsFailure(error))
        {
            return ReplyOf(address, error);
        }
    }

    private static MemberReply ReplyWithoutCopy(MemberAddress address, JsonElement findings, bool isWaiting)
    {
        string name = findings.GetProperty("member").ToString();
        if (!isWaiting)
        {
            return OfOldRelease(address, WithoutState, name);
        }

        MemberReply reply = IsSet(findings, "empty")
            ? MemberReply.Without(address, Absence.Empty, "it is waiting to join, and has no data", name)
            : MemberReply.Without(address, Absence.Waiting, "it is waiting to join or to be replaced, and may have data", name);
        return reply with { PeerUrls = [.. ItemsOf(findings, "peerUrls").Select(url => url.ToString())] };
    }

    private static MemberReply OfOldRelease(MemberAddress address, string reason, string name) =>
        MemberReply.Without(address, Absence.Unread, reason, name) with { IsTooOld = true };

    private static MemberState StateOf(JsonElement state)
    {
        IEnumerable<KnownMember> members = state.GetProperty("members").EnumerateArray().Select(member => MemberOf(member) with
        {
            DirectoryId = IdOf(member.GetProperty("directoryId")),
            Answers = member.GetProperty("answers").GetBoolean(),
            HasOtherData = IsSet(member, "otherData"),
        });
        ulong leaderId = IdOf(state.GetProperty("leaderId"));
        bool isUnconfirmed = state.GetProperty("unconfirmedLeader").GetBoolean();
        return new MemberState(IdOf(state.GetProperty("clusterId")), IdOf(state.GetProperty("memberId")), [.. members])
        {
            LeaderId = isUnconfirmed ? 0 : leaderId,
            UnconfirmedLeaderId = isUnconfirmed ? leaderId : 0,
            HasStopped = state.GetProperty("stopped").GetBoolean(),
            Alarms = [.. state.GetProperty("corruptAlarms").EnumerateArray().Select(IdOf)],
            Joins = state.GetProperty("joins").GetBoolean(),
            HasForceFlag = state.GetProperty("forceFlag").GetBoolean(),
            IsRemoved = IsSet(state, "removed"),
            UnsyncedEntries = state.TryGetProperty("unsyncedEntries", out JsonElement unsynced) ? unsynced.GetUInt64() : 0,
            Damage = state.TryGetProperty("damage", out JsonElement damage) ? damage.GetString() : null,
            LogDirectory = state.GetProperty("walDirectory").ToString(),
            AdvertisedPeerUrls = [.. ItemsOf(state, "advertisedPeerUrls").Select(url => url.ToString())],
            RestoredFrom = state.TryGetProperty("restoredFrom", out JsonElement source) ? SourceOf(source) : null,
        };
    }

    private static RestoreSource SourceOf(JsonElement source) => new(
        source.GetProperty("backup").ToString(),
        source.GetProperty("chain").ToString(),
        source.GetProperty("moment").ToString(),
        source.GetProperty("revision").GetInt64(),
        source.GetProperty("startRevision").GetInt64());

    private static KnownMember MemberOf(JsonElement member) =>
        new(IdOf(member.GetProperty("id")), member.GetProperty("name").ToString(), TextsOf(member, "peerUrls"))
        {
            ClientUrls = TextsOf(member, "clientUrls"),
            IsLearner = member.GetProperty("learner").GetBoolean(),
        };

    private static DataCopy CopyOf(JsonElement copy)
    {
        long Number(string name) => copy.GetProperty(name).GetInt64();
        string Text(string name) => copy.GetProperty(name).ToString();

        var summary = new CopySummary(
            Number("revision"), Number("lastWriteMs"), Number("keys"), (ulong)Number("term"), (ulong)Number("lastIndex"));
        CopyKind kind = Text("kind") == "backup" ? CopyKind.Backup : CopyKind.Member;
        return new DataCopy(kind, Text("name"), summary, (ulong)Number("appliedIndex"))
        {
            Times = copy.GetProperty("times").EnumerateArray()
                .ToDictionary(time => time.GetProperty("revision").GetInt64(), time => time.GetProperty("timeMs").GetInt64()),
            IsServing = copy.GetProperty("serving").GetBoolean(),
            StoreDiffers = copy.GetProperty("storeDiffers").GetBoolean(),
            DataDirectory = Text("dataDirectory"),
            RestoreArguments = Text("restoreArguments"),
            IsUnchecked = kind == CopyKind.Backup && !IsSet(copy, "checked"),
        };
    }

    private static BackupFault FaultOf(JsonElement fault) =>
        new(fault.GetProperty("backup").ToString(), fault.GetProperty("revision").GetInt64(), fault.GetProperty("text").ToString());

    /// <summary>For a field that an answer may leave out.</summary>
    private static bool IsSet(JsonElement body, string name) => body.TryGetProperty(name, out JsonElement flag) && flag.GetBoolean();

    /// <inheritdoc cref="IsSet"/>
    private static JsonElement[] ItemsOf(JsonElement body, string name) => body.TryGetProperty(name, out JsonElement list) ? [.. list.EnumerateArray()] : [];

    private static ulong IdOf(JsonElement id) => ulong.Parse(id.ToString(), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    private static string[] TextsOf(JsonElement body, string name) =>
        [.. body.GetProperty(name).EnumerateArray().Select(text => text.ToString())];

    /// <summary>A process that refuses the user, the handshake or the certificate runs, so its member does not count as lost.</summary>
    private MemberReply ReplyOf(MemberAddress address, Exception error)
    {
        if (error is HttpRequestException { StatusCode: HttpStatusCode.Unauthorized } && login is not null && !address.GetsPassword)
        {
            return MemberReply.Without(
                address, Absence.Unread, "without verified TLS, the password is sent only to the addresses in --endpoints");
        }

        bool refuses = error is HttpRequestException { StatusCode: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden }
            or HttpRequestException { StatusCode: HttpStatusCode.TooManyRequests }
            or HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            || CertificateRefusalHandler.FindHint(error) is not null;
        return MemberReply.Without(address, refuses ? Absence.Unread : Absence.Silent, DoctorRemote.Describe(error, address.Url));
    }
}

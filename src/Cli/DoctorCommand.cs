using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>The command <c>webetcd doctor</c>, which lists the problems of a cluster. Exit codes: 0 no problems, 1 problems, 2 bad arguments.</summary>
internal static class DoctorCommand
{
    private const int HasProblems = 1;
    private const string NoAnswer = "No member could be reached. If the members are down and cannot be started again, repeat this command "
        + "with their data directories as --data-dir, or with the backup location as --backup-dir, to get a recovery plan.";

    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(3);

    public static async Task<int> RunAsync(
        string[] args, TextWriter output, TextWriter errors, LocalCopyReader? readLocal = null, Func<string, string?>? variables = null)
    {
        var options = DoctorOptions.Parse(args, variables);
        if (await options.PrintHelpOrErrorsAsync(output, errors) is { } exitCode)
        {
            return exitCode;
        }

        // Asks the user for the password once for all members, before the timeout of the first request starts.
        string? login = options.Token ?? MemberRemote.WithPassword(options.Login);
        IReadOnlyList<Uri> endpoints = options.Copies.NamesFiles && !options.HasEndpoints ? [] : options.Members;
        Visit[] visits = await Task.WhenAll(endpoints.Select((url, place) =>
            VisitAsync(new MemberAddress(url), options, login, place == 0 ? options.BundleFile : null)));
        await WriteAsync(output, visits.SelectMany(visit => visit.Lines));
        (DoctorAnswer[] named, Check? together) = await JudgeTogetherAsync(visits, options, login);
        if (together?.Result == CheckResult.Bad)
        {
            // After a restart or an election, the members of one cluster disagree for a moment.
            await Task.Delay(SettlingTime);
            (named, together) = await JudgeTogetherAsync(visits, options, login);
        }

        bool isHealthy = Array.TrueForAll(visits, visit => visit.IsHealthy) && together?.Result != CheckResult.Bad;
        var reader = new CopyReader(options, login, readLocal);
        var survey = new CopySurvey(reader)
        {
            AlwaysCompares = options.Copies.AlwaysCompares || options.Copies.NamesFiles,
            HasProblems = !isHealthy,
            VerifiesTls = !options.Tls.SkipsVerification,
            EtcdctlFlags = options.EtcdctlFlags,
        };
        (IReadOnlyList<MemberReply> replies, RecoveryPlan? plan) = await survey.RunAsync(endpoints);
        Visit[] found = await Task.WhenAll(replies.Skip(endpoints.Count).Select(reply => VisitFoundAsync(reply, options, login)));
        DoctorAnswer[] answers = [.. named, .. await AddClustersAsync(found, options, login)];
        DataCopy[] members = [.. replies.Select(reply => reply.Own).OfType<DataCopy>()];
        var etcdctl = new EtcdctlAccess(options.EtcdctlFlags, members, Environment.GetEnvironmentVariable);

        await WriteAsync(output, found.SelectMany(visit => visit.Lines));
        await WriteAsync(output, DoctorSummary.BackupLinesOf(answers));
        await WriteAsync(output, FindingText.LinesOf(answers, plan, etcdctl));
        await WriteAsync(output, plan is null && Array.TrueForAll(visits, visit => visit.IsUnreachable) ? ["", NoAnswer] : []);
        await WriteAsync(output, plan is null ? [] : PlanText.LinesOf(plan, survey.AlwaysCompares, Environment.GetEnvironmentVariable));
        await WriteAsync(output, DoctorSummary.LinesOf(answers, together, plan));

        // The exit code is about the named members. Those that were only found count through the plan.
        bool servesNewest = plan is null or { Options: [{ Remedy: Remedy.None }] }
            || plan is { Refused.Count: 0, Comparison: { Rivals.Count: 0, Newest.IsServing: true } };
        bool hasUnusableData = plan?.IfUnusable.Count > 0 || !reader.AreDirectoriesIntact;
        return endpoints.Count > 0 && isHealthy && servesNewest && !hasUnusableData ? 0 : HasProblems;
    }

    private static async Task WriteAsync(TextWriter output, IEnumerable<string> lines)
    {
        foreach (string line in lines)
        {
            await output.WriteLineAsync(line);
        }
    }

    /// <summary>Asks the named members for their clusters, at the same time. The check is null unless several were named.</summary>
    private static async Task<(DoctorAnswer[] Answers, Check? Together)> JudgeTogetherAsync(
        Visit[] visits, DoctorOptions options, string? login)
    {
        DoctorAnswer[] answers = await AddClustersAsync(visits, options, login);
        string[] silent = [.. visits.Where(visit => visit.Answer is null).Select(visit => UrlText.Of(visit.Address.Url))];
        return (answers, visits.Length > 1 ? EndpointCheck.Of([.. answers.Select(answer => answer.Report)], silent) : null);
    }

    private static Task<DoctorAnswer[]> AddClustersAsync(Visit[] visits, DoctorOptions options, string? login) => Task.WhenAll(
        visits.Where(visit => visit.Answer is not null)
            .Select(visit => AddClusterAsync(visit.Answer!, options, visit.Address.GetsPassword ? login : null)));

    private static async Task<DoctorAnswer> AddClusterAsync(DoctorAnswer answer, DoctorOptions options, string? login)
    {
        try
        {
            using var timeout = new CancellationTokenSource(DoctorRemote.AnswerTimeout);
            using var remote = new DoctorRemote(answer.Endpoint, options);
            return answer with { Cluster = await remote.ReadAsync("cluster", login, timeout.Token) };
        }
        catch (Exception error) when (DoctorRemote.IsFailure(error))
        {
            // The summary says what is not known then.
            return answer with { IsWaiting = error is HttpRequestException { StatusCode: HttpStatusCode.ServiceUnavailable } };
        }
    }

    private static async Task<Visit> VisitFoundAsync(MemberReply reply, DoctorOptions options, string? login) => reply.Name.Length > 0
        ? await VisitAsync(reply.Address, options, login, bundleFile: null)
        : new Visit(reply.Address, Answer: null, [$"{reply.Address.Name} ({UrlText.Of(reply.Address.Url)}): {reply.Reason}"]);

    private static async Task<Visit> VisitAsync(MemberAddress member, DoctorOptions options, string? login, string? bundleFile)
    {
        string address = UrlText.Of(member.Url);
        DoctorAnswer? answer = null;
        List<string> lines = [];
        try
        {
            using var timeout = new CancellationTokenSource(DoctorRemote.AnswerTimeout);
            using var remote = new DoctorRemote(member.Url, options);
            var read = new DoctorAnswer(member.Url, await remote.ReadAsync("findings", member.GetsPassword ? login : null, timeout.Token));
            int count = read.FindingBodies.Count();
            answer = read;
            lines.Add($"{read.Member} ({address}): {count switch { 0 => "no findings", 1 => "1 finding", _ => $"{count} findings" }}");
            if (bundleFile is not null)
            {
                await remote.SaveBundleAsync(bundleFile, timeout.Token);
                lines.Add($"{bundleFile} holds findings, cluster, settings, log and metrics of {address}.");
            }

            return new Visit(member, answer, lines) { IsHealthy = read.IsHealthy };
        }
        catch (Exception error) when (DoctorRemote.IsFailure(error))
        {
            lines.Add($"{address}: {DoctorRemote.Describe(error, member.Url)}");
            if (CertificateRefusalHandler.FindHint(error) is not null)
            {
                lines.Add("  What to do: this member runs, so repeat this command with a client certificate that it accepts. "
                    + "If the address is that of a proxy for a member that is down, leave it out of --endpoints.");
                return new Visit(member, answer, lines);
            }

            bool isUnreachable = error is HttpRequestException { StatusCode: null } or OperationCanceledException or JsonException;
            if (isUnreachable)
            {
                lines.Add("  What to do: check that the node is running, that the address is one of its --listen-client-urls, "
                    + "and that no firewall blocks it.");
            }

            return new Visit(member, answer, lines) { IsUnreachable = isUnreachable && answer is null };
        }
    }

    /// <summary>The result of asking one address for its findings.</summary>
    /// <param name="Lines">For the top of the screen.</param>
    private sealed record Visit(MemberAddress Address, DoctorAnswer? Answer, IReadOnlyList<string> Lines)
    {
        /// <summary>False if a finding is a warning or an error, or if a request has failed.</summary>
        public bool IsHealthy { get; init; }

        public bool IsUnreachable { get; init; }
    }
}

/// <summary>Reads the findings, the cluster, the copies and the support bundle of a member.</summary>
internal sealed class DoctorRemote(Uri endpoint, DoctorOptions options) : MemberRemote(endpoint, options.Tls, "webetcd-doctor"), IMemberRoutes
{
    public static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Includes the errors of reading a body that is JSON, but not that of a member.</summary>
    public static bool IsFailure(Exception error) =>
        error is HttpRequestException or IOException or UnauthorizedAccessException or OperationCanceledException or CryptographicException
            or JsonException or KeyNotFoundException or InvalidOperationException or FormatException;

    /// <summary>Says why a request has failed, without a full stop.</summary>
    public static string Describe(Exception error, Uri member) => error switch
    {
        OperationCanceledException => "it did not answer in time",
        KeyNotFoundException or InvalidOperationException or FormatException => "its answer is not that of a WebEtcd member",
        _ => TlsHints.Describe(error, member).TrimEnd('.'),
    };

    /// <summary>Sends the password with the request, since a member without a quorum issues no token.</summary>
    /// <param name="login">Name and password, separated by a colon, or the token of the options. It also holds for later requests.</param>
    public async Task<JsonElement> ReadAsync(string route, string? login, CancellationToken cancellation)
    {
        if (login is not null)
        {
            Action<string> send = options.Token is null ? SendPassword : SendToken;
            send(login);
        }

        using HttpResponseMessage response = await Http.GetAsync(new Uri($"{RestRoot}/{route}", UriKind.Relative), cancellation);
        return await ReadJsonAsync(response, cancellation);
    }

    public async Task<string> ReadReleaseAsync(CancellationToken cancellation)
    {
        using HttpResponseMessage response = await Http.GetAsync(new Uri("/version", UriKind.Relative), cancellation);
        return response.Headers.TryGetValues("WebEtcd-Version", out IEnumerable<string>? releases) ? releases.First() : "";
    }

    /// <exception cref="IOException">The file cannot be written.</exception>
    public async Task SaveBundleAsync(string file, CancellationToken cancellation)
    {
        using HttpResponseMessage response = await Http.GetAsync(new Uri($"{RestRoot}/support", UriKind.Relative), cancellation);
        if (!response.IsSuccessStatusCode)
        {
            await ReadJsonAsync(response, cancellation);
        }

        await using FileStream output = File.Create(file);
        await response.Content.CopyToAsync(output, cancellation);
    }
}

internal sealed class DoctorOptions() : ClientOptions<DoctorOptions>("doctor", Usage, Flags)
{
    private const string Usage = $"""
        Usage: webetcd doctor [flags]
        Lists the problems that members find in the cluster and in themselves, and how to solve them.
        If there is a problem, it asks the other members too. For disaster recovery, it compares their data and prints one plan.
        Ends with what was checked and what could not be. Several endpoints must form one cluster.
        Exit codes: 0 no problems, 1 problems, 2 bad arguments.
        {VariablesHelp} With --data-dir or --backup-dir, these variables are ignored.
        """;

    private static readonly Flag<DoctorOptions>[] Flags =
    [
        new("bundle", "", "Also write a support bundle (zip): findings, cluster, settings, log and metrics of the first member,\n    without keys, values or secrets. With authentication, only root may do so.", (o, v) => o.BundleFile = FlagText.RequireText(v)),
        .. CopyFlags.Of<DoctorOptions>(o => o.Copies),
    ];

    private Func<string, string?>? _variables;

    public CopyFlags Copies { get; } = new();

    public string? BundleFile { get; private set; }

    /// <summary>With these flags, etcdctl reaches the members as this command does. It asks for the password.</summary>
    public IReadOnlyList<string> EtcdctlFlags => AccessFlags((Login ?? Token) is null ? null : "root");

    /// <summary>Files are named after a disaster, when the variables may describe another cluster.</summary>
    protected override Func<string, string?>? Variables => Copies.NamesFiles ? null : _variables;

    public static DoctorOptions Parse(string[] args, Func<string, string?>? variables = null)
    {
        var options = new DoctorOptions { _variables = variables };
        options.ReadClientArguments(args);
        return options;
    }
}

using WebEtcd.Node.Metrics;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Tls;

/// <summary>Logs when a certificate is not valid or soon expires: at the start and each hour, once for each change.</summary>
internal sealed class CertificateWatch(NodeTls tls, TimeProvider time, ILogger<CertificateWatch> logger) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);
    private (string Name, string Remark)[] _logged = [];

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        FindProblems();
        return base.StartAsync(cancellationToken);
    }

    /// <summary>Checks all certificates now. Not thread-safe.</summary>
    public void FindProblems()
    {
        (string Name, string Remark)[] current =
        [
            .. DateProblem.Of(tls.Certificates, time.GetUtcNow()).Select(problem => (problem.Certificate.Name, problem.Remark)).Distinct(),
        ];
        foreach ((string name, string remark) in current.Except(_logged))
        {
            TlsLog.Dates(logger, name, remark);
        }

        _logged = current;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                FindProblems();
            }
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }
}

internal enum DateState
{
    NotYetValid,
    EndsSoon,
    Expired,
}

/// <summary>A certificate that is not valid, or soon expires.</summary>
internal sealed record DateProblem(WatchedCertificate Certificate, DateState State)
{
    private const string CheckClock = "Check the clock of this machine";

    private static readonly TimeSpan MaxNotice = TimeSpan.FromDays(30);

    /// <summary>Replacing an authority takes longer, since every client needs the new one.</summary>
    private static readonly TimeSpan MaxAuthorityNotice = TimeSpan.FromDays(90);

    public string Fact => State switch
    {
        DateState.NotYetValid => $"is not valid before {Certificate.From:u}",
        DateState.EndsSoon => $"expires on {Certificate.To:u}",
        _ => $"expired on {Certificate.To:u}",
    };

    /// <summary>Follows the certificate's name in the log.</summary>
    public string Remark => (Certificate.Role, State) switch
    {
        (CertificateRole.Own, DateState.NotYetValid) => $"{Fact}: clients reject it. {CheckClock}",
        (CertificateRole.Own, DateState.EndsSoon) => $"{Fact}: replace the file before that; the node then reloads it",
        (CertificateRole.Own, _) => $"{Fact}: clients reject it. Replace the file; the node then reloads it",
        _ => $"{Fact}. {NextStep}",
    };

    public FindingCode Code => Certificate.Role switch
    {
        CertificateRole.Own => FindingCodes.CertificateDates,
        CertificateRole.Intermediate => FindingCodes.IntermediateDates,
        CertificateRole.Generation => FindingCodes.SecretFileDates,
        CertificateRole.User => FindingCodes.ClientCertificateDates,
        _ => FindingCodes.AuthorityDates,
    };

    public string Title => Certificate.Role switch
    {
        CertificateRole.Own => "A certificate of this node",
        CertificateRole.Intermediate => "An intermediate certificate",
        CertificateRole.Generation => "The secret file",
        CertificateRole.User => "The certificate of a client",
        _ => "A certificate authority",
    } + (State == DateState.EndsSoon ? " expires soon" : " is not valid");

    /// <summary>A client may have a new certificate that its open connection does not show.</summary>
    public FindingLevel Level => State == DateState.EndsSoon || Certificate.Role == CertificateRole.User ? FindingLevel.Warning : FindingLevel.Error;

    public string NextStep => Certificate.Role switch
    {
        _ when State == DateState.NotYetValid => CheckClock + ".",
        CertificateRole.Own => "Replace the certificate and key files: the node reads the new ones without a restart. "
            + "If the node generated the certificate itself, restart the node to renew it.",
        CertificateRole.Generation =>
            "Rotate the secret, beginning with 'webetcd tls rotate trust'. The Cluster page shows each next step.",
        CertificateRole.User => "Issue a new one with 'webetcd tls client', and restart the client with it.",
        _ => "New connections fail without it, while open ones keep working. "
            + "Add its successor to the file, and replace the certificates that it issued. Then remove it. "
            + "The node reloads the files without a restart.",
    };

    /// <summary>Soon means in the last tenth of the validity, but at most 30 days before the end, or 90 days for an issuer.</summary>
    public static IEnumerable<DateProblem> Of(IEnumerable<WatchedCertificate> certificates, DateTimeOffset now)
    {
        foreach (WatchedCertificate certificate in certificates.Where(certificate => certificate.Role != CertificateRole.Issued))
        {
            TimeSpan left = certificate.To - now;
            TimeSpan maxNotice = certificate.Role is CertificateRole.Own or CertificateRole.User ? MaxNotice : MaxAuthorityNotice;
            if (now > certificate.To || now < certificate.From)
            {
                yield return new DateProblem(certificate, now > certificate.To ? DateState.Expired : DateState.NotYetValid);
            }
            else if (left < maxNotice && left < (certificate.To - certificate.From) / 10)
            {
                yield return new DateProblem(certificate, DateState.EndsSoon);
            }
        }
    }
}

/// <summary>Finds unusable files, and certificates that are not valid or soon expire. The findings are cached, since pages read them many times a second.</summary>
internal sealed class CertificateFindings(NodeTls tls, TimeProvider time) : IFindingSource
{
    private const int MaxNamedCertificates = 5;
    private static readonly TimeSpan CacheDuration = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly CachedRead<Finding[]> _findings = new(() => Read(tls, time.GetUtcNow()), CacheDuration, Patience, time);

    public IEnumerable<Finding> FindProblems() => _findings.Value;

    private static Finding[] Read(NodeTls tls, DateTimeOffset now)
    {
        IEnumerable<Finding> dates = DateProblem.Of(tls.Certificates, now).GroupBy(problem => problem.Code).Select(ToFinding);
        return [.. dates, .. FindUnusableFiles(tls), .. FindMissingBrowserNames(tls)];
    }

    private static IEnumerable<Finding> FindUnusableFiles(NodeTls tls)
    {
        string[] problems = [.. tls.FileProblems.Select(problem => $"This node cannot use {problem}.")];
        if (problems.Length > 0)
        {
            string cause = $"{string.Join(' ', problems)} It continues with the last valid content, but its next start would fail.";
            const string NextStep = "Copy the whole file again, and let the node's user read it. No restart is needed.";
            yield return new Finding(FindingLevel.Warning, FindingCodes.TlsFileUnusable, "A file for TLS cannot be used", cause, NextStep);
        }
    }

    private static IEnumerable<Finding> FindMissingBrowserNames(NodeTls tls)
    {
        string[] missing = [.. tls.Client?.HostsThatBrowsersLack ?? []];
        if (missing.Length > 0)
        {
            string all = string.Join(',', tls.BrowserNames.Chosen.Concat(missing));
            yield return new Finding(
                FindingLevel.Advice,
                FindingCodes.BrowserNames,
                "Browsers refuse the certificate of this node",
                $"It also names {string.Join(", ", missing)}, which the browser CA does not cover. "
                    + "Browsers therefore refuse it under all its names.",
                $"Run: webetcd tls browser '{all}' DIR. Then import the new file into browsers, and copy secret.pem to all members.");
        }
    }

    private static Finding ToFinding(IGrouping<FindingCode, DateProblem> problems)
    {
        DateProblem[] ordered = [.. problems.OrderBy(problem => problem.State == DateState.EndsSoon).ThenBy(problem => problem.Certificate.To)];
        string[] facts = [.. ordered.Select(problem => $"{Capitalize(problem.Certificate)} {problem.Fact}.").Distinct()];
        string more = facts.Length > MaxNamedCertificates ? $" The log names {facts.Length - MaxNamedCertificates} more." : "";
        string cause = string.Join(' ', facts.Take(MaxNamedCertificates)) + more;
        return new Finding(ordered[0].Level, problems.Key, ordered[0].Title, cause, ordered[0].NextStep);
    }

    /// <summary>A name that begins with a path stays as it is.</summary>
    private static string Capitalize(WatchedCertificate certificate) =>
        certificate.Name.StartsWith("the ", StringComparison.Ordinal) ? "T" + certificate.Name[1..] : certificate.Name;
}

/// <summary>The dates of the certificates for /metrics.</summary>
internal static class CertificateMetrics
{
    public static IEnumerable<MetricFamily> Families(NodeTls tls)
    {
        // Of several certificates with the same labels, the one that ends first counts.
        Action<MetricWriter, string> PerCertificate(Func<WatchedCertificate, DateTimeOffset> date) => (writer, name) =>
        {
            foreach (WatchedCertificate certificate in tls.Certificates.OrderBy(certificate => certificate.To).DistinctBy(LabelsOf))
            {
                writer.Sample(name, LabelsOf(certificate), date(certificate).ToUnixTimeSeconds());
            }
        };

        yield return MetricFamily.Gauges(
            "webetcd_certificate_start_timestamp_seconds", "When each certificate in use became valid.", PerCertificate(one => one.From));
        yield return MetricFamily.Gauges(
            "webetcd_certificate_end_timestamp_seconds",
            "When each certificate in use expires. Those whose kind is 'issued' are renewed automatically.",
            PerCertificate(one => one.To));
    }

    /// <summary>The names of users are left out, since /metrics needs no login.</summary>
    private static string LabelsOf(WatchedCertificate certificate)
    {
        string kind = certificate.Role switch
        {
            CertificateRole.Own => "own",
            CertificateRole.Issued => "issued",
            CertificateRole.Intermediate => "intermediate",
            CertificateRole.User => "user",
            _ => "authority",
        };
        string subject = certificate.Role == CertificateRole.User ? "" : MetricWriter.Escape(certificate.Subject);
        return $"kind=\"{kind}\",subject=\"{subject}\",use=\"{certificate.Use}\"";
    }
}

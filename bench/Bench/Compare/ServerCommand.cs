using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Bench.Sockets;

namespace WebEtcd.Bench.Compare;

/// <summary>The command that starts one of the two systems. Both accept etcd's flags.</summary>
/// <param name="Path">The executable, or a .NET assembly that is run with <c>dotnet</c>.</param>
internal sealed record ServerCommand(string Name, string Path)
{
    /// <summary>Environment variables in addition to those of this process.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>Flags in addition to those of all measurements.</summary>
    public IReadOnlyList<(string Name, string Value)> Flags { get; init; } = [];

    /// <summary>The largest size of the data that the server accepts.</summary>
    public long QuotaBytes { get; init; } = 8L * 1024 * 1024 * 1024;

    /// <summary>The longest time from the start of the process until it is healthy.</summary>
    public TimeSpan StartDeadline { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The certificate of clients and members, which both ports demand; null for no TLS.</summary>
    public ServerCertificate? Certificate { get; init; }

    /// <summary>Whether HTTP gets a port of its own under TLS. etcd recommends that, because it serves gRPC more slowly on a shared port.</summary>
    public bool PrefersHttpPort { get; init; }

    /// <summary>The time that is added to each sync from the start on. With null, syncs are not intercepted, and cannot be delayed later.</summary>
    public int? SyncDelayMs { get; init; }

    /// <summary>The time that is added to each round trip between the members of a <see cref="ServerGroup"/>. Clients do not get it.</summary>
    public TimeSpan PeerRoundTrip { get; init; }

    /// <summary>The port for health checks and metrics.</summary>
    public int HttpPortOf(ClientPorts ports) => PrefersHttpPort && Certificate is not null ? ports.Spare : ports.Main;

    /// <summary>Returns the name of a flag in this server's version. Before 3.6, etcd had some flags only with a prefix.</summary>
    public async Task<string> NameOfFlagAsync(string flag)
    {
        ProcessTextOutput help = await Process.RunAndCaptureTextAsync(StartInfo("--help"));
        return (help.StandardOutput + help.StandardError).Contains($"--{flag}", StringComparison.Ordinal) ? flag : $"experimental-{flag}";
    }

    public DnsEndPoint Endpoint(int clientPort)
        => Certificate is null ? new DnsEndPoint("127.0.0.1", clientPort) : Certificate.Endpoint(clientPort);

    /// <param name="member">The number of the member, from 0.</param>
    /// <param name="peerPorts">The peer ports of all members.</param>
    public ProcessStartInfo StartInfo(string dataDirectory, ClientPorts ports, int member, IReadOnlyList<PeerPort> peerPorts)
    {
        ProcessStartInfo start = StartInfo();
        start.WorkingDirectory = System.IO.Path.GetDirectoryName(dataDirectory)!;
        string host = Certificate is null ? "http://127.0.0.1" : "https://127.0.0.1";
        string client = $"{host}:{ports.Main}";
        foreach ((string flag, string value) in new[]
        {
            ("name", $"bench{member}"),
            ("data-dir", dataDirectory),
            ("listen-client-urls", client),
            ("advertise-client-urls", client),
            ("listen-peer-urls", $"{host}:{peerPorts[member].Listening}"),
            ("initial-advertise-peer-urls", $"{host}:{peerPorts[member].Advertised}"),
            ("initial-cluster", string.Join(',', peerPorts.Select((port, number) => $"bench{number}={host}:{port.Advertised}"))),
            ("quota-backend-bytes", $"{QuotaBytes}"),
            ("log-level", "warn"),
        }.Concat(Flags).Concat(Certificate?.ServerFlags() ?? []))
        {
            start.ArgumentList.Add($"--{flag}={value}");
        }
        if (HttpPortOf(ports) != ports.Main)
        {
            start.ArgumentList.Add($"--listen-client-http-urls={host}:{HttpPortOf(ports)}");
        }
        return start;
    }

    /// <summary>Runs the program with only these arguments.</summary>
    public ProcessStartInfo StartInfo(params string[] arguments)
    {
        ProcessStartInfo start = Path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase) ? new("dotnet", [Path, .. arguments]) : new(Path, arguments);
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        foreach (string? variable in start.Environment.Keys.Where(name => name.StartsWith("ETCD_", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(variable);
        }
        // This process sets the variable for itself. The server must run without it.
        start.Environment.Remove("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS");
        foreach ((string? name, string? value) in Variables)
        {
            start.Environment[name] = value;
        }
        return start;
    }
}

/// <summary>The port of a member's clients, and a free one for <see cref="ServerCommand.PrefersHttpPort"/>.</summary>
internal readonly record struct ClientPorts(int Main, int Spare);

/// <summary>The port on which a member listens for the others, and the one that they dial. A <see cref="DistantPort"/> connects two different ones.</summary>
internal readonly record struct PeerPort(int Listening, int Advertised);

/// <summary>A self-signed certificate for 127.0.0.1, in the files that servers read. Clients show it too.</summary>
/// <param name="Authorities">The certificates that a client must trust.</param>
internal sealed record ServerCertificate(string CertificateFile, string KeyFile, X509Certificate2Collection Authorities)
{
    public static ServerCertificate Create(string directory)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=webetcd-bench", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
        var files = new ServerCertificate(
            Path.Combine(directory, "server.crt"), Path.Combine(directory, "server.key"), [X509CertificateLoader.LoadCertificate(certificate.RawData)]);
        File.WriteAllText(files.CertificateFile, certificate.ExportCertificatePem());
        File.WriteAllText(files.KeyFile, key.ExportPkcs8PrivateKeyPem());
        return files;
    }

    public TlsEndPoint Endpoint(int port)
        => new("127.0.0.1", port, Authorities) { ClientCertificate = TlsEndPoint.ReadClientCertificate(CertificateFile, KeyFile) };

    /// <summary>The flags with which both ports use TLS and demand this certificate.</summary>
    public IEnumerable<(string Name, string Value)> ServerFlags()
    {
        foreach (string port in (string[])["", "peer-"])
        {
            yield return ($"{port}cert-file", CertificateFile);
            yield return ($"{port}key-file", KeyFile);
            yield return ($"{port}trusted-ca-file", CertificateFile);
            yield return ($"{port}client-cert-auth", "true");
        }
    }
}

/// <summary>A directory for one measurement, which is deleted after it.</summary>
internal sealed class ScratchDirectory : IDisposable
{
    private readonly string _path;

    public ScratchDirectory(string parent) => Directory.CreateDirectory(_path = Path.GetFullPath(Path.Combine(parent, $"webetcd-bench-{Guid.NewGuid():N}")));

    /// <summary>The data directory for a server, which does not exist yet.</summary>
    public string Data => Path.Combine(_path, "data");

    public void Dispose() => Directory.Delete(_path, true);
}

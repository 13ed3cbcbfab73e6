using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>A node reads its own section from ASP.NET Core's sources, and nothing else from them.</summary>
public sealed class SettingSourceTests : FlagTest
{
    private const string Warning = "ignores the settings of ASP.NET Core";
    private const string Proxy = "127.0.0.2";

    [Fact]
    public async Task Settings_of_the_web_host_change_neither_ports_nor_answers()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the test reads the sockets from /proc");
        static string Url() => $"http://127.0.0.1:{LoopbackPorts.Free()}";
        string[] warned =
        [
            $"Kestrel__Endpoints__Http__Url={Url()}",
            $"ASPNETCORE_KESTREL__ENDPOINTS__B__URL={Url()}",
            $"DOTNET_Kestrel__Endpoints__C__Url={Url()}",
            "ASPNETCORE_PREFERHOSTINGURLS=true",
            "ASPNETCORE_FORWARDEDHEADERS_ENABLED=true",
        ];
        string[] silent =
        [
            $"ASPNETCORE_URLS={Url()}",
            $"ASPNETCORE_HTTP_PORTS={LoopbackPorts.Free()}",
            "ASPNETCORE_ENVIRONMENT=Development",
            "ASPNETCORE_DETAILEDERRORS=true",
            "ASPNETCORE_APPLICATIONNAME=Shop",
            "ASPNETCORE_CONTENTROOT=/nonexistent",
            "ASPNETCORE_HOSTINGSTARTUPASSEMBLIES=Shop",
            "DOTNET_RUNNING_IN_CONTAINER=true",
            "DOTNET_SHUTDOWNTIMEOUTSECONDS=0",
            "AllowedHosts=app.example.test",
            "Kestrel__EndpointDefaults__Protocols=Http2",
            "Kestrel__Certificates__Default__Path=/nonexistent.pfx",
            "Logging__LogLevel__Default=Warn",
        ];
        ServerProgram program = CopyProgram();
        ClusterMember plain = await StartNodeAsync(program, $"--trusted-proxies={Proxy}");
        WriteFile("appsettings.json", """{"AllowedHosts": "file.example.test", "Logging": {"LogLevel": {"Default": "Warn"}}}""");
        ClusterMember node = await StartNodeAsync(With(program, [.. warned, .. silent]), $"--trusted-proxies={Proxy}");

        foreach (ClusterMember member in new[] { plain, node })
        {
            Assert.Equal(new[] { member.Ports.Client, member.Ports.Peer }.Order(), ListeningPorts.Of(member.ProcessId));
        }

        string[] answers = await ReadAnswersAsync(plain);
        Assert.Equal(answers, await ReadAnswersAsync(node));
        Assert.Equal(["OK", "OK", "OK", "MisdirectedRequest", "NotFound", "OK", "OK /etcd/", "OK /"], answers);

        await node.TerminateAsync();
        string[] warnings = [.. node.Output.Split('\n').Where(line => line.Contains(Warning, StringComparison.Ordinal))];
        Assert.Equal(warned.Length, warnings.Length);
        Assert.All(warned, variable => AssertHas($"{variable.Split('=')[0]} has no effect", string.Concat(warnings)));
        AssertLacks(Warning, plain.Output);
    }

    /// <summary>Each source sets one name that no later source has, and loses another name to the next source.</summary>
    [Theory]
    [InlineData("Staging", "DOTNET_ENVIRONMENT=Staging", "ASPNETCORE_ENVIRONMENT=Other")]
    [InlineData("Staging", "ASPNETCORE_ENVIRONMENT=Staging")]
    [InlineData("Production")]
    public async Task Each_source_of_the_section_counts_in_its_order(string environment, params string[] choice)
    {
        ServerProgram program = CopyProgram();
        WriteFile("appsettings.json", """{"WebEtcd": {"max-learners": 2, "max-txn-ops": 201, "bcrypt-cost": 5}}""");
        WriteFile($"appsettings.{environment}.json", """{"webetcd": {"bcrypt-cost": 6, "auth-token-ttl": 301, "snapshot-count": 501}}""");
        WriteFile("appsettings.Other.json", "no JSON");
        string[] variables =
        [
            .. choice,
            "ASPNETCORE_WebEtcd__cluster-name=first", "ASPNETCORE_WebEtcd__cluster-color=red",
            "DOTNET_WebEtcd__cluster-color=blue", "DOTNET_WebEtcd__max-learners=3",
            "WEBETCD__snapshot-count=502", $"webetcd__data-dir={Files["data"]}", "WebEtcd__max-request-bytes=9001", "WebEtcd__name=lost",
            "ETCD_MAX_REQUEST_BYTES=9002",
        ];
        var ports = ServerPorts.Free();
        await using var node = ServerNode.LaunchWith(With(program, variables), ports, ["--name=default", .. ServerNode.AddressFlags(ports)]);
        await node.WaitHealthyAsync();
        await node.TerminateAsync();

        string[] expected =
        [
            "cluster-name=first", "cluster-color=blue", "max-learners=2", "max-txn-ops=201", "bcrypt-cost=6", "auth-token-ttl=301",
            "snapshot-count=502", "max-request-bytes=9002", "name=default",
        ];
        string line = node.Output.Split('\n').First(line => line.Contains("Configuration: ", StringComparison.Ordinal));
        Assert.All(expected, setting => AssertHas($" {setting} (", (string)JsonNode.Parse(line)!["msg"]!));
        Assert.NotEmpty(Directory.GetFileSystemEntries(Files["data"]));
    }

    [Theory]
    [InlineData("appsettings.json")]
    [InlineData("appsettings.Production.json")]
    public async Task Endpoints_in_a_file_prevent_the_start(string file)
    {
        ServerProgram program = With(CopyProgram(), []);
        WriteFile(file, """{"Kestrel": {"Endpoints": {"Http": {"Url": "http://127.0.0.1:0"}}}}""");

        await using var node = ServerNode.Launch(program, Files["data"], ServerPorts.Free());

        Assert.Equal(2, await node.WaitForExitAsync());
        AssertHas($"{file}: the section Kestrel cannot set ports", node.Output);
    }

    private static ServerProgram With(ServerProgram program, string[] variables) => program with
    {
        File = "env",
        FirstArguments = ["-u", "DOTNET_ENVIRONMENT", "-u", "ASPNETCORE_ENVIRONMENT", .. variables, program.File, .. program.FirstArguments],
    };

    private static async Task<string[]> ReadAnswersAsync(ClusterMember node)
    {
        HttpAnswer[] answers =
        [
            await node.GetAsync("/health"),
            await node.GetAsync("/health", "Host: localhost"),
            await node.PostAsync("/v3/kv/put", """{"key":"YQ=="}"""),
            await node.GetAsync("/ui", "Host: ops.example.test", "X-Forwarded-Proto: https", "Origin: https://ops.example.test"),
            await node.GetAsync("/none"),
            await node.GetAsync("/api/v1/keys/a"),
        ];
        return [.. answers.Select(answer => answer.Status.ToString()), await ReadBaseAsync(node, Proxy), await ReadBaseAsync(node, "127.0.0.1")];
    }

    /// <summary>Returns the status and the base path of a page that a proxy at this address asks for.</summary>
    private static async Task<string> ReadBaseAsync(ClusterMember node, string sender)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.ConnectCallback = async (_, cancellation) =>
        {
            var client = new TcpClient(new IPEndPoint(IPAddress.Parse(sender), 0));
            await client.ConnectAsync(IPAddress.Loopback, node.Ports.Client, cancellation);
            return client.GetStream();
        };
        using var http = new HttpClient(handler);
        HttpAnswer page = await http.CallAsync(
            HttpMethod.Get, $"{node.Ports.ClientUrl}/ui", body: null, "X-Forwarded-For: 192.0.2.7", "X-Forwarded-Prefix: /etcd");
        return $"{page.Status} {page.Text.Split("<base href=\"")[^1].Split('"')[0]}";
    }

    /// <summary>The files lie beside the program, so the test needs a copy of its own. A link would lead to the original's folder.</summary>
    private ServerProgram CopyProgram()
    {
        if (ServerProgram.PublishedFile is { } published)
        {
            File.Copy(published, Files[Path.GetFileName(published)]);
            return ServerProgram.OfFile(Files[Path.GetFileName(published)]);
        }

        foreach (string file in Directory.GetFiles(AppContext.BaseDirectory, "*.dll").Concat(Directory.GetFiles(AppContext.BaseDirectory, "webetcd.*.json")))
        {
            File.Copy(file, Files[Path.GetFileName(file)]);
        }

        return new ServerProgram("webetcd", "dotnet", [Files["webetcd.dll"]]);
    }
}

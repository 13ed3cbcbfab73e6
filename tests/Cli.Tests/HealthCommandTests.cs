using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace WebEtcd.Cli.Tests;

public sealed class HealthCommandTests
{
    [Fact]
    public void Arguments_set_nodes_and_timeout()
    {
        Assert.Equal(["http://localhost:2379/"], HealthOptions.Parse([]).Members.Select(endpoint => endpoint.ToString()));
        var options = HealthOptions.Parse(["--endpoints", "https://a:1,b:2", "--timeout=7", "--cert", "c", "--key=k"]);
        Assert.Empty(options.Errors);
        Assert.Equal(["https://a:1/", "https://b:2/"], options.Members.Select(endpoint => endpoint.ToString()));
        Assert.Equal((7, "c", "k"), (options.Timeout.TotalSeconds, options.Tls.CertificateFile, options.Tls.KeyFile));
        Assert.Equal(TimeSpan.FromMilliseconds(500), HealthOptions.Parse(["--command-timeout=500ms"]).Timeout);
        Assert.True(HealthOptions.Parse(["--help"]).ShowHelp);
    }

    [Theory]
    [InlineData("--node", "--node is not a known flag; --help lists them.")]
    [InlineData("--endpoints", "--endpoints needs a value.")]
    [InlineData("--endpoints=ftp://a", "--endpoints 'ftp://a': must be client URLs like http://127.0.0.1:2379.")]
    [InlineData("--endpoints=,", "--endpoints ',': must be client URLs like http://127.0.0.1:2379.")]
    [InlineData("--timeout=0", "--timeout '0': must be from 1 to 3600.")]
    [InlineData("--cert=c", "--cert and --key-file go together.")]
    public void A_wrong_argument_is_named(string argument, string error) => Assert.Equal([error], HealthOptions.Parse([argument]).Errors);

    [Theory]
    [InlineData(200, """{"health":"true","reason":""}""", null)]
    [InlineData(503, """{"health":"false","reason":"ALARM NOSPACE"}""", "ALARM NOSPACE")]
    [InlineData(503, """{"health":"false"}""", "no reason given")]
    [InlineData(200, "<html>", "the answer is not from an etcd node (status 200)")]
    [InlineData(200, "[]", "the answer is not from an etcd node (status 200)")]
    public async Task The_answer_of_a_node_is_reported(int status, string body, string? problem)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using WebApplication node = builder.Build();
        node.Urls.Add("http://127.0.0.1:0");
        node.MapGet("/health", async (HttpContext http) =>
        {
            http.Response.StatusCode = status;
            await http.Response.WriteAsync(body);
        });
        await node.StartAsync(TestContext.Current.CancellationToken);
        HealthClient client = new(HealthOptions.Parse(["--timeout=60"]));
        Assert.Equal(problem, await client.FindProblemAsync(new Uri(node.Urls.Single())));
    }

    [Fact]
    public async Task An_unreachable_node_is_not_healthy()
    {
        // Bound without listening, so that no other process can use the port.
        using Socket held = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        held.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Assert.Equal(1, await HealthCommand.RunAsync(["--endpoints", $"http://{held.LocalEndPoint}"]));
        Assert.Equal(2, await HealthCommand.RunAsync(["--cacert", "/nowhere/ca.pem"]));
    }
}

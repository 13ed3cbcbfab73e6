using System.Security.Cryptography.X509Certificates;
using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;

namespace WebEtcd.SystemTests.ForeignClients;

/// <summary>Clients in other languages get the same results from WebEtcd and etcd: in clear text without authentication, and as a user with certificates.</summary>
public sealed class ForeignClientTests
{
    private const string User = "al";
    private const string Password = "pw";

    private static readonly string[] Users =
    [
        "user add root:rpw", "user grant-role root root", $"user add {User}:{Password}", "role add r", "role grant-permission r readwrite u/ --prefix=true",
        "role grant-permission r readwrite /service/ --prefix=true", $"user grant-role {User} r", "auth enable",
    ];

    public static TheoryData<string> Scripts => [.. ForeignClient.All.Select(client => client.Script)];

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task A_client_gets_the_same_results_as_from_etcd(string script)
    {
        ForeignClient client = await FindAsync(script);
        string expected = await SeenAsync(client, ServerProgram.Etcd());
        Assert.Equal(expected, await SeenAsync(client, ServerProgram.Target()));
        Assert.True(expected.Count(line => line == '\n') > 15, $"the script did not do what it should:\n{expected}");
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task A_user_with_a_certificate_gets_the_same_results_as_from_etcd(string script)
    {
        ForeignClient client = await FindAsync(script);
        string expected = await SeenByUserAsync(client, ServerProgram.Etcd());
        Assert.Equal(expected, await SeenByUserAsync(client, ServerProgram.Target()));
        Assert.True(expected.Count(line => line == '\n') > 4, $"the script did not do what it should:\n{expected}");
    }

    [Fact]
    public async Task Python_gets_large_responses_with_its_default_flow_control()
    {
        ForeignClient client = (await FindAsync("etcd3_python.py")) with { Script = "large_responses_python.py" };
        Assert.Equal("{'whole': 18}", (await SeenAsync(client, ServerProgram.Target())).Trim());
    }

    private static async Task<ForeignClient> FindAsync(string script)
    {
        ForeignClient client = ForeignClient.All.Single(one => one.Script == script);
        await client.RequireAsync();
        return client;
    }

    private static async Task<string> SeenAsync(ForeignClient client, ServerProgram program)
    {
        using var directory = new TestDirectory();
        await using ServerNode node = await ServerNode.StartAsync(program, directory["data"]);
        return await client.RunAsync(node);
    }

    private static async Task<string> SeenByUserAsync(ForeignClient client, ServerProgram program)
    {
        using var directory = new TestDirectory();
        using var authority = new TestAuthority(directory.Root);
        TestCertificate server = authority.Issue("server");
        TestCertificate mine = client.SpeaksJson ? authority.IssueFor(new X500DistinguishedName("O=nobody"), User) : authority.Issue(User);
        await using var node = TlsNode.LaunchSingle(
            program, directory, authority.File, $"--cert-file={server.CertFile}", $"--key-file={server.KeyFile}", $"--trusted-ca-file={authority.File}", "--client-cert-auth");
        await node.WaitHealthyAsync(mine);
        foreach (string command in Users)
        {
            CommandRun run = await node.EtcdctlAsync(mine, [.. CommandStep.Words(command)]);
            Assert.True(run.ExitCode == 0, $"etcdctl {command}: {run.Errors}");
        }
        return await client.RunAsync(node.Process, User, Password, authority.File, mine.CertFile, mine.KeyFile);
    }
}

using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.ForeignClients;

public sealed class GeneratedClientTests
{
    private static readonly ForeignClient Generator =
        new("swagger-typescript-api of npm", "generated_client.js", "node", ["-e", "require.resolve('swagger-typescript-api')"]);

    [Fact]
    public async Task A_client_that_is_generated_from_the_OpenAPI_file_writes_lists_and_reads()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such API");
        await Generator.RequireAsync();
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"]);
        const string Expected = "config/colour blue true true\nblue\ntrue 1\nkey_not_found\nodd/a#2\nodd/a?b\nodd/a%41\n";
        Assert.EndsWith(Expected, await Generator.RunAsync(node), StringComparison.Ordinal);
    }
}

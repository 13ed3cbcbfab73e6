using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Memory;

public sealed class LargeReplacementTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Values_that_exceed_one_response_are_read_singly_and_the_refusal_names_their_size()
    {
        await using AuthNode node = await SmallNode.StartAsync();
        for (int i = 0; i < 26; i++)
        {
            PutRequest put = new() { Key = AuthNode.Bytes($"app/{i}"), Value = AuthNode.Bytes("x".PadRight(SmallNode.ValueBytes, '.')) };
            await node.Keys.PutAsync(put, CallContext.None);
        }

        ReplacePlanner planner = new(node.Keys, new KeyRules(WriteRights.All, static _ => false), node.Get<Ledger>());
        ReplaceAction action = new() { Scope = RunIntents.Of(KeyScope.Of("app/"u8.ToArray())), Find = "x", Replacement = "y" };
        PlanSources sources = new(node.Keys, node.Get<IKeyBrowserService>(), node.Get<IChangeLogService>(), []);
        ReplaceSearch search = await ReplaceSearch.RunAsync(action, sources, CallContext.None);

        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => planner.PlanAsync(search, mostBytes: 3 << 20, CallContext.None));
        Assert.Contains("The new values take more than", refusal.Error.Detail ?? refusal.Message, StringComparison.Ordinal);
    }
}

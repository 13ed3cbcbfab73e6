using System.Text;
using WebEtcd.Node.Services.Credentials;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Tests.Services.Browsing;

public sealed class KeySearchTests
{
    [Fact]
    public async Task Matches_in_names_precede_those_in_values_and_no_key_is_listed_twice()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await PutAsync(node, ("a/port", "1"), ("b", "port: 2"), ("c/PORT/x", "port"), ("d", "none"));
        (string found, FindProgress last) = await FindAsync(node, new FindQuery(default, "port", 100) { InValues = true });
        Assert.Equal("a/port c/PORT/x b", found);
        Assert.Equal((4, 5), (last.SearchedKeys, last.Revision));
        Assert.Equal("b c/PORT/x", (await FindAsync(node, new FindQuery(default, "port", 100) { InNames = false, InValues = true })).Found);
        Assert.Equal("c/PORT/x", (await FindAsync(node, new FindQuery("c/"u8.ToArray(), "port", 100) { InValues = true })).Found);
        Assert.Equal("a/port", (await FindAsync(node, new FindQuery(default, "port", 1) { InValues = true })).Found);
        Assert.Equal("c/PORT/x", (await FindAsync(node, new FindQuery(default, "port", 100) { InNames = false, InValues = true, HiddenValues = ["b"u8.ToArray()] })).Found);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_search_reads_one_revision()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        foreach (int[] numbers in Enumerable.Range(0, 5000).Chunk(100))
        {
            // Concurrent writes share a sync of the disk.
            await Task.WhenAll(numbers.Select(number => PutAsync(node, ($"key-{number:d4}", "old"))));
        }

        int hits = 0;
        HashSet<long> revisions = [];
        await foreach (FindProgress progress in node.Get<IKeyBrowserService>().FindAsync(new FindQuery(default, "key", 10_000) { InValues = true }, CallContext.None))
        {
            await PutAsync(node, ($"key-9{hits}", "new"));
            await node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes("key-4999") }, CallContext.None);
            hits += progress.Hits.Count;
            revisions.Add(progress.Revision);
        }

        Assert.Equal(5000, hits);
        Assert.Equal([5001], revisions);
        Assert.Equal("key-4999", (await FindAsync(node, new FindQuery(default, "4999", 10) { Revision = 5001 })).Found);
        Assert.Equal("", (await FindAsync(node, new FindQuery(default, "4999", 10))).Found);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Users_find_only_keys_that_they_may_read()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await PutAsync(node, ("app/word", "1"), ("app/x", "word"), ("hidden/word", "word"), ("one-word", "word"), ("one-word2", "word"));
        await node.AddUserAsync("alice", "apw");
        await node.GrantAsync("alice", (Permission.Types.Type.Read, "app/", "app0"), (Permission.Types.Type.Readwrite, "one-word", ""), (Permission.Types.Type.Write, "hidden/", "hidden0"));
        await node.AddUserAsync("bob", "bpw");
        await node.EnableAsync();
        FindQuery everywhere = new(default, "word", 100) { InValues = true };
        Assert.Equal("app/word one-word app/x", (await FindAsync(node, everywhere, await node.LoginAsync("alice", "apw"))).Found);
        Assert.Equal("", (await FindAsync(node, everywhere with { Prefix = "hidden/"u8.ToArray() }, await node.LoginAsync("alice", "apw"))).Found);
        Assert.Equal("", (await FindAsync(node, everywhere, await node.LoginAsync("bob", "bpw"))).Found);
        Assert.Equal(5, (await FindAsync(node, everywhere, await node.LoginAsync("root", "rpw"))).Found.Split(' ').Length);
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => FindAsync(node, everywhere, CallContext.None));
        Assert.Equal(EtcdErrors.UserEmpty, refusal.Error);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("the use of a token", true)]
    [InlineData("a permission for other keys", true)]
    [InlineData("the permission for these keys", false)]
    [InlineData("the user", false)]
    public async Task Only_a_change_of_the_callers_own_permissions_fails_a_running_search(string change, bool succeeds)
    {
        await using AuthNode node = await TokenNode.StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = await node.LoginAsync("alice", "apw");
        Assert.Null(await node.PutAsync("/app/word", (await node.CreateTokenAsync("root")).Caller()));
        await using IAsyncEnumerator<FindProgress> search = node.Get<IKeyBrowserService>()
            .FindAsync(new FindQuery("/app/"u8.ToArray(), "word", 10) { InValues = true }, alice).GetAsyncEnumerator();
        Assert.True(await search.MoveNextAsync());
        object before = node.Get<EtcdStateMachine>().Auth.State;

        Task RevokeAsync(string key, string end) => node.Auth.RoleRevokePermissionAsync(
            new AuthRoleRevokePermissionRequest { Role = "alice", Key = AuthNode.Bytes(key), RangeEnd = AuthNode.Bytes(end) }, root).AsTask();
        await (change switch
        {
            "the use of a token" => node.Get<TokenUses>().RecordAsync(CancellationToken.None),
            "a permission for other keys" => RevokeAsync("/other/", "/other0"),
            "the permission for these keys" => RevokeAsync("/app/", "/app0"),
            _ => node.Auth.UserDeleteAsync(new AuthUserDeleteRequest { Name = "alice" }, root).AsTask(),
        });

        Assert.NotSame(before, node.Get<EtcdStateMachine>().Auth.State);
        Exception? error = await Record.ExceptionAsync(async () => await search.MoveNextAsync());
        Assert.Equal(succeeds ? null : typeof(EtcdException), error?.GetType());
    }

    private static async Task<(string Found, FindProgress Last)> FindAsync(AuthNode node, FindQuery query, CallContext? caller = null)
    {
        List<FindProgress> all = [];
        await foreach (FindProgress progress in node.Get<IKeyBrowserService>().FindAsync(query, caller ?? CallContext.None))
        {
            all.Add(progress);
        }

        return (string.Join(' ', all.SelectMany(progress => progress.Hits).Select(hit => Encoding.UTF8.GetString(hit.Key))), all[^1]);
    }

    private static async Task PutAsync(AuthNode node, params (string Key, string Value)[] keys)
    {
        foreach ((string key, string value) in keys)
        {
            await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(key), Value = AuthNode.Bytes(value) }, CallContext.None);
        }
    }
}

using Google.Protobuf;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Security;

public sealed class PasswordTests
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("", "$2a$06$DCq7YPn5Rq63x1Lad4cll.TV4S6ytwfsfvkgY8jIucDrjc8deX1s.")]
    [InlineData("a", "$2a$06$m0CrhHm10qJ3lXRY.5zDGO3rS2KdeeWLuGmsfGlMfOxih58VYVfxe")]
    [InlineData("password", "$2a$04$abcdefghijklmnopqrstuughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm")]
    [InlineData("password", "$2b$04$abcdefghijklmnopqrstuughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm")]
    [InlineData("abc123xyz", "$2a$05$......................LJJxq36FbozMJrIh0Vq32jhAPr5FngK")]
    public async Task Hashes_of_other_implementations_verify(string password, string hash) => await CheckAsync(password, hash);

    /// <summary>Written by releases with their own implementation of bcrypt.</summary>
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("", "$2a$04$4.le2lL1ZxQf35omMCS2uuVrDpb8LnIiN7X6fog1tPp71trSboGea")]
    [InlineData("root", "$2a$04$X9bwE5mAuCXcpG4h43YT9O0c1cfCApQfk7DOWa/IUGnzBpjWAscAu")]
    [InlineData("p\u00E4ssw\u00F6rd \u2713", "$2a$04$iODrt8cBJ6mbo5hKMGyHiuelFvyVuXW0AlrEr4G38c4ClChpA3uS2")]
    [InlineData("\uD83D\uDD11 key", "$2a$05$cSax/gSJkUZ.oN9ealPDG.Ym3srD0dp.bvaosZaPnOpEeKG9xnYTe")]
    [InlineData("a\u0000b", "$2a$04$FCO7YrA1iQBl/66AH0SQsOT.pxmHqnqgpEGWi8hEp2l/0VNfxI9gm")]
    [InlineData("\uFFFD", "$2a$04$XW41UFJhkLiu7S.99Sx3Vugv08noqK/wDWRUYzBpTbE1FfhNRPsGq")]
    [InlineData("xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", "$2a$05$opjFtGt6f/COgfsoCoIipea0lTlokxiOv1e.8ElqZn/YNxXbNYniS")]
    public async Task Hashes_of_earlier_releases_verify(string password, string hash) => await CheckAsync(password, hash);

    [Theory]
    [InlineData("secret")]
    [InlineData("")]
    [InlineData("a\0b")]
    [InlineData("half a pair: \ud83d")]
    [InlineData("\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9\u00e9")]
    public async Task A_new_hash_verifies_and_has_a_new_salt(string password)
    {
        var checker = new PasswordChecker(4, TimeProvider.System);
        User one = await UserAsync(checker, password);
        Assert.StartsWith("$2a$04$", one.Password.ToStringUtf8(), StringComparison.Ordinal);
        Assert.True(await checker.VerifyAsync("alice", one, password, TestContext.Current.CancellationToken));
        Assert.NotEqual(one.Password, (await UserAsync(checker, password)).Password);
    }

    [Theory]
    [InlineData("")]
    [InlineData("$2a$")]
    [InlineData("\0")]
    [InlineData("$2a$99$abcdefghijklmnopqrstuughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm")]
    [InlineData("$2a$03$abcdefghijklmnopqrstuughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm")]
    [InlineData("$2a$xx$abcdefghijklmnopqrstuughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm")]
    [InlineData("$9a$04$abcdefghijklmnopqrstuughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm")]
    [InlineData("$2z$04$abcdefghijklmnopqrstuughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm")]
    [InlineData("$2a$04$abcdefghijklmnopqrst!ughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm")]
    [InlineData("$2a$04$abcdefghijklmnopqrstuughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm\n")]
    public async Task An_invalid_hash_verifies_no_password(string hash)
    {
        var checker = new PasswordChecker(4, TimeProvider.System);
        Assert.False(await checker.VerifyAsync("alice", UserWith(hash), "password", TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_cached_password_is_invalid_after_a_change()
    {
        var checker = new PasswordChecker(4, TimeProvider.System);
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        User user = await UserAsync(checker, "one");
        Assert.True(await checker.VerifyAsync("alice", user, "one", cancellation));
        Assert.True(await checker.VerifyAsync("alice", user, "one", cancellation));
        Assert.False(await checker.VerifyAsync("alice", user, "two", cancellation));
        user = await UserAsync(checker, "two");
        Assert.False(await checker.VerifyAsync("alice", user, "one", cancellation));
        Assert.True(await checker.VerifyAsync("alice", user, "two", cancellation));
        Assert.False(await checker.VerifyAsync("alice", null, "two", cancellation));
        user.Options = new UserAddOptions { NoPassword = true };
        Assert.False(await checker.VerifyAsync("alice", user, "two", cancellation));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Simultaneous_logins_share_a_hash_only_with_the_same_name_and_password()
    {
        var checker = new PasswordChecker(8, TimeProvider.System);
        User user = UserWith(PasswordHash.Of("one"u8, 8));
        Task<bool> VerifyAsync(string name, User? stored, string password) =>
            checker.VerifyAsync(name, stored, password, TestContext.Current.CancellationToken).AsTask();

        Task<bool>[] fleet = [.. Enumerable.Range(0, 30).Select(_ => VerifyAsync("alice", user, "one"))];
        Task<bool>[] others = [VerifyAsync("alice", user, "two"), VerifyAsync("bob", null, "one"), VerifyAsync("eve", null, "one")];

        Assert.DoesNotContain(false, await Task.WhenAll(fleet));
        Assert.DoesNotContain(true, await Task.WhenAll(others));
        Assert.Equal(1 + others.Length, checker.HashCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_waiting_caller_runs_its_own_check_only_if_the_first_is_cancelled(bool isCancelled)
    {
        var checks = new SharedChecks();
        var check = new TaskCompletionSource<bool>();
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        _ = checks.RunAsync("key", () => check.Task, cancellation);
        Task<bool> waiting = checks.RunAsync("key", () => Task.FromResult(true), cancellation);
        await Assert.ThrowsAsync<TaskCanceledException>(() => checks.RunAsync("key", () => check.Task, new CancellationToken(true)));

        Assert.True(isCancelled ? check.TrySetCanceled(cancellation) : check.TrySetResult(false));

        Assert.Equal(isCancelled, await waiting);
        Assert.True(await checks.RunAsync("key", () => Task.FromResult(true), cancellation));
    }

    [Fact]
    public async Task A_password_over_the_size_limit_is_rejected()
    {
        var checker = new PasswordChecker(4, TimeProvider.System);
        await Assert.ThrowsAsync<EtcdException>(() => checker.HashAsync(new string('x', 73), TestContext.Current.CancellationToken).AsTask());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("", "hashed")]
    [InlineData("plain", "plain")]
    public async Task A_hash_sets_the_password_unless_the_request_has_one(string password, string expected)
    {
        await using AuthNode node = await TokenNode.StartAsync();
        string hash = ByteString.CopyFromUtf8(PasswordHash.Of("hashed"u8, 4)).ToBase64();
        var change = new AuthUserChangePasswordRequest { Name = "alice", Password = password, HashedPassword = hash };

        await node.Auth.UserChangePasswordAsync(change, await node.LoginAsync("root", "rpw"));

        await node.LoginAsync("alice", expected);
        await Assert.ThrowsAsync<EtcdException>(() => node.LoginAsync("alice", "apw"));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("$2a$04$")]
    [InlineData("eA==")]
    public async Task An_invalid_hash_is_refused_and_the_password_stays(string hash)
    {
        await using AuthNode node = await TokenNode.StartAsync();
        var change = new AuthUserChangePasswordRequest { Name = "alice", HashedPassword = hash };

        EtcdError? error = await TokenNode.ErrorOfAsync(node.Auth.UserChangePasswordAsync(change, await node.LoginAsync("root", "rpw")));

        Assert.Equal(StatusCode.InvalidArgument, error?.Code);
        await node.LoginAsync("alice", "apw");
    }

    private static async Task CheckAsync(string password, string hash)
    {
        var checker = new PasswordChecker(4, TimeProvider.System);
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        Assert.True(await checker.VerifyAsync("alice", UserWith(hash), password, cancellation));
        Assert.False(await checker.VerifyAsync("alice", UserWith(hash), "y" + password, cancellation));
        Assert.False(await checker.VerifyAsync("alice", UserWith(hash[..^1]), password, cancellation));
    }

    private static User UserWith(string hash) => new() { Name = ByteString.CopyFromUtf8("alice"), Password = ByteString.CopyFromUtf8(hash) };

    private static async Task<User> UserAsync(PasswordChecker checker, string password)
    {
        string hash = await checker.HashAsync(password, TestContext.Current.CancellationToken);
        return new User { Name = ByteString.CopyFromUtf8("alice"), Password = ByteString.FromBase64(hash) };
    }
}

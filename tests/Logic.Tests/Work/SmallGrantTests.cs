using System.Text;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Search;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Logic.Tests.Work;

/// <summary>The limits of files, plans and patterns follow their grants. A search of another caller keeps the largest grant from them.</summary>
public sealed class SmallGrantTests
{
    private const int MiB = 1 << 20;

    private readonly Ledger _ledger = new(new MemoryBudget(Ceilings.HeapOf(Ceilings.MinLimitBytes)), TimeProvider.System);

    [Theory]
    [InlineData(1, 800_000, false)]
    [InlineData(1, 850_000, true)]
    [InlineData(1_000_000, 1, true)]
    public async Task Only_a_large_file_waits_for_the_search(int spaces, int valueBytes, bool waits)
    {
        FileConversions conversions = new(_ledger);
        byte[] file = Encoding.UTF8.GetBytes($$"""{{{new string(' ', spaces)}}"a":"{{new string('x', valueBytes)}}"}""");
        KeyFile read = await BesideSearchAsync(waits, conversions, () => conversions.ParseAsync("a.json", file, CallContext.None));
        Assert.Equal(1, read.Count);
    }

    [Fact]
    public async Task A_refusal_under_small_limits_is_repeated_under_the_usual_ones_and_then_stands()
    {
        FileConversions conversions = new(_ledger);
        KeyRules rules = new(WriteRights.All, static _ => false) { MostKeys = 16_000 };
        List<(int, long, int)> limits = [];
        Task<int> Refuse()
        {
            limits.Add((conversions.MostBytes / 1024, conversions.MostTextBytes / MiB, rules.MostKeys));
            throw new EtcdException(StatusCode.InvalidArgument, "too many");
        }

        await Assert.ThrowsAsync<EtcdException>(() => BesideSearchAsync(waits: true, conversions, Refuse));
        Assert.Equal([(819, 4, 10_000), (6144, 62, 16_000)], limits);
    }

    [Fact]
    public async Task The_limit_of_a_small_grant_does_not_decide_the_format_of_a_file()
    {
        FileConversions conversions = new(_ledger);
        byte[] file = "A=1\nB=x: [\n"u8.ToArray();
        KeyFile read = await BesideSearchAsync(waits: true, conversions, () => conversions.ParseAsync("", file, CallContext.None));
        Assert.Equal(2, read.Count);
    }

    [Fact]
    public Task Another_refusal_does_not_wait() => Assert.ThrowsAsync<EtcdException>(
        () => BesideSearchAsync<int>(waits: false, new FileConversions(_ledger), () => throw new EtcdException(EtcdErrors.PermissionDenied)));

    [Theory]
    [InlineData(0, "[a-z].{20}#", 30_000, true)]
    [InlineData(108, "[a-z].{20}#", 30_000, false)]
    [InlineData(108, "[a-z].{20}#", 1000, true)]
    [InlineData(108, "b+ 1{3}#", 1_400_000, true)]
    public async Task A_pattern_may_take_what_its_grant_has(long keysMiB, string pattern, int characters, bool isSearched)
    {
        _ledger.Memory.DividePool(keysMiB * MiB);
        string text = new Random(1).GetString("ab 1", characters) + "aaaaaaaaaaaaaaaaaaab 111#";
        Task<bool> search = _ledger.RunAsync(
            WorkKind.Pattern,
            () => Task.FromResult(new LinearRegex(pattern, matchesCase: true, Patience.Long).Find(text) is not null),
            CallContext.None);

        if (isSearched)
        {
            Assert.True(await search);
        }
        else
        {
            Assert.Contains("more memory", (await Assert.ThrowsAsync<EtcdException>(() => search)).Message);
        }
    }

    [Fact]
    public async Task Many_short_texts_do_not_grow_a_pattern_beyond_its_grant()
    {
        _ledger.Memory.DividePool(108 * MiB);
        Random random = new(1);
        Task<int> Search()
        {
            LinearRegex regex = new("[a-z].{20}#", matchesCase: true, Patience.Long);
            return Task.FromResult(Enumerable.Range(0, 200).Count(_ => regex.Find(random.GetString("ab 1", 1000)) is not null));
        }

        await Assert.ThrowsAsync<EtcdException>(() => _ledger.RunAsync(WorkKind.Pattern, Search, CallContext.None));
    }

    private async Task<T> BesideSearchAsync<T>(bool waits, FileConversions conversions, Func<Task<T>> convert)
    {
        Task<T> conversion;
        using (await _ledger.Grants.EnterAsync(WorkKind.Search, new CallContext { Token = "other" }))
        {
            conversion = conversions.RunAsync(convert, CallContext.None);
            await Patience.UntilAsync(() => conversion.IsCompleted || _ledger.Grants.Waiting > 0);
            Assert.Equal(waits, !conversion.IsCompleted);
        }

        return await conversion.Soon();
    }
}

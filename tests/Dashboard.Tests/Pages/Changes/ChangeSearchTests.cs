using System.Text;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Changes;

public sealed class ChangeSearchTests
{
    private static readonly string[] Pieces =
        ["a", "/", " ", "\u00a0", "\"", "\"\"", ":", "user:", "SINCE:", "kind:", "1h", "14:00", "é", "配置", "\\", "\n", "\0", "%", "&"];

    // The browser is one hour ahead of UTC.
    private static readonly ChangeSearch Search = new(LocalTime.Of("60"), new DateTimeOffset(2030, 2, 1, 15, 0, 0, TimeSpan.Zero));

    [Theory]
    [InlineData("  config/ ", "contains=config/")]
    [InlineData("my  key user:anna", "contains=my%20%20key&user=anna")]
    [InlineData("User: anna config/", "contains=config/&user=anna")]
    [InlineData("type:DELETE since:1h via:rest show:hex", "since=1h&way=rest&kind=delete&as=hex")]
    [InlineData("busy:Hide db", "contains=db&busy=hide")]
    [InlineData("kind:put way:grpc", "way=grpc&kind=put")]
    [InlineData("since:2030-01-31 14:00 until:5 min ago db", "contains=db&since=2030-01-31T13:00Z&until=5 min ago")]
    [InlineData("since:14:00 config/", "contains=config/&since=2030-02-01T13:00Z")]
    [InlineData("since:08:00 until:18:00", "since=2030-02-01T07:00Z&until=2030-02-01T17:00Z")]
    [InlineData("until:18:00 since:1h", "since=1h&until=2030-02-01T17:00Z")]
    [InlineData("since:3d until:18:00", "since=3d&until=2030-01-31T17:00Z")]
    [InlineData("since:12 13", "contains=13&since=12")]
    [InlineData("key:a end:\\x00 address:::1", "key=a&end=%5Cx00&address=::1")]
    [InlineData("10.0.0.4:8080", "contains=10.0.0.4:8080")]
    [InlineData("\"user:42\"", "contains=user:42")]
    [InlineData("prefix:user:42", "prefix=user:42")]
    [InlineData("key:\" a \"\"b\"\"\"", "key=%20a%20%22b%22")]
    public void A_text_becomes_the_filters_of_an_address(string text, string query) =>
        Assert.Equal(ChangesAddress.Parse("?" + query), Search.Apply(text, new ChangesAddress(), out _));

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void A_text_beyond_the_limit_is_not_split(int excess, bool isRead)
    {
        string text = "a".PadRight(ChangeSearch.MaxCharacters + excess);
        Assert.Equal(isRead, Search.Apply(text, new ChangesAddress(), out string? problem) is not null);
        Assert.Equal((isRead, isRead), (problem is null, Search.Split(text).Count > 0));
        Assert.Equal(isRead, SearchSuggestion.For(text[..((ChangeSearch.MaxCharacters / 4) + excess)], Search, []).Count > 0);
    }

    [Fact]
    public void A_term_replaces_only_its_own_filter() =>
        Assert.Equal(ChangesAddress.Parse("?user=bob&since=1h"), Search.Apply("user:bob", ChangesAddress.Parse("?user=ann&since=1h"), out _));

    [Theory]
    [InlineData("user:", "user: needs a value")]
    [InlineData("user: since:1h", "user: needs a value")]
    [InlineData("type:gone", "one of create, update, delete, put")]
    [InlineData("since:soon", "“soon” is not a valid time")]
    [InlineData("\"a b", "closing quote")]
    [InlineData("user:ann user:bob", "“ann” and “bob”")]
    [InlineData("a\\q", "escape")]
    public void An_invalid_text_is_explained(string text, string words)
    {
        Assert.Null(Search.Apply(text, new ChangesAddress(), out string? problem));
        Assert.Contains(words, problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_text_of_any_filters_gives_the_same_filters(int seed)
    {
        Random random = new(seed);
        string Maybe(params string[] values) => random.Next(2) == 0 ? "" : values[random.Next(values.Length)];
        string Key() => KeyText.Format([.. Encoding.UTF8.GetBytes(TextOf(random)), .. Enumerable.Repeat((byte)0xff, random.Next(2))]);
        for (int round = 0; round < 500; round++)
        {
            string prefix = Maybe(Key());
            ChangesAddress address = new(prefix)
            {
                Key = Maybe(prefix + Key()),
                Contains = Maybe(Key()),
                User = Maybe(TextOf(random)),
                Address = Maybe(TextOf(random)),
                Since = Maybe("7", "1h", "5 min ago", "2030-01-31T13:00Z", "2030-02-01T13:00:05Z"),
                Until = Maybe("9", "2m", "2030-02-01T14:00Z"),
                Kind = Maybe("put", "delete"),
                Source = ChangeWords.WayOf(Maybe([.. ChangeWords.OfWays])),
                Format = random.Next(2) == 0 ? null : ValueFormat.Json,
            };
            string text = string.Join(' ', Search.TermsOf(address).Select(ChangeSearch.Format));
            Assert.True(address == Search.Apply(text, new ChangesAddress(), out string? problem), $"Seed {seed}: {text} {problem}");
            Assert.Equal(address, ChangesAddress.Parse(address.Link));
        }
    }

    [Fact]
    public void Any_text_gives_filters_or_a_problem_and_a_suggestion_means_what_it_shows()
    {
        Random random = new(3);
        for (int round = 0; round < 2000; round++)
        {
            string text = TextOf(random) + TextOf(random);
            Assert.NotEqual(Search.Apply(text, new ChangesAddress(), out string? problem) is null, problem is null);
            foreach (SearchSuggestion suggestion in SearchSuggestion.For(text, Search, []))
            {
                Assert.True(suggestion.Term == Search.Split(suggestion.Text)[^1].Term, $"{text} suggests {suggestion.Text}");
            }
        }
    }

    [Theory]
    [InlineData("", "prefix:|key:|since:|until:|user:|note:|type:|address:|via:|busy:|show:")]
    [InlineData("an", "an|prefix:an|key:an|user:anna")]
    [InlineData("del", "del|prefix:del|key:del|type:delete")]
    [InlineData("us", "us|prefix:us|key:us|user:")]
    [InlineData("db type:", "db type:create|db type:update|db type:delete|db type:put")]
    [InlineData("prefix:con", "prefix:con|prefix:config/|\"prefix:con\"")]
    [InlineData("user:42", "user:42|\"user:42\"")]
    public void Suggestions_complete_the_last_term(string text, string expected)
    {
        RecordedChange change = new("config/a"u8.ToArray(), default, ChangeKind.Created, new ChangeOrigin(0, ChangeSource.Rest, "anna", "", ""));
        Assert.Equal(expected.Split('|'), SearchSuggestion.For(text, Search, [change, change]).Select(suggestion => suggestion.Text));
    }

    private static string TextOf(Random random) => string.Concat(random.GetItems(Pieces, random.Next(1, 5)));
}

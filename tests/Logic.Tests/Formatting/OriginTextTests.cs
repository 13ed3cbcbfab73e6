using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Tests.Formatting;

public sealed class OriginTextTests
{
    [Theory]
    [InlineData(ChangeSource.Unknown, "", "author unknown")]
    [InlineData(ChangeSource.Grpc, "", "anonymous")]
    [InlineData(ChangeSource.Unknown, "ann", "ann")]
    public void A_copied_revision_is_not_called_anonymous(ChangeSource way, string user, string text) =>
        Assert.Equal(text, OriginText.Who(new ChangeOrigin(1000, way, user, "", "")));
}

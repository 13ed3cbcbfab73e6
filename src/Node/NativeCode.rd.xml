<!-- Generic code of the framework that the dashboard needs only by reflection, so that the compiler of native code does not find it by itself. If something is missing here, its use fails with
     "missing native code or metadata". -->
<Directives xmlns="http://schemas.microsoft.com/netfx/2013/01/metadata">
  <Application>
    <!-- Blazor sends descriptions of components to the browser, and gets them back. -->
    <Assembly Name="System.Text.Json">
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.ServerComponent, Microsoft.AspNetCore.Components.Endpoints]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.ComponentMarker, Microsoft.AspNetCore.Components.Endpoints]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.ComponentMarkerKey, Microsoft.AspNetCore.Components.Endpoints]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.ComponentParameter, Microsoft.AspNetCore.Components.Endpoints]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.NullableConverter`1[[Microsoft.AspNetCore.Components.ComponentMarkerKey, Microsoft.AspNetCore.Components.Endpoints]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.IListOfTConverter`2[[System.Collections.Generic.IList`1[[Microsoft.AspNetCore.Components.ComponentParameter, Microsoft.AspNetCore.Components.Endpoints]], System.Private.CoreLib],[Microsoft.AspNetCore.Components.ComponentParameter, Microsoft.AspNetCore.Components.Endpoints]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.ServerComponent, Microsoft.AspNetCore.Components.Server]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.ComponentMarker, Microsoft.AspNetCore.Components.Server]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.ComponentMarkerKey, Microsoft.AspNetCore.Components.Server]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.ComponentParameter, Microsoft.AspNetCore.Components.Server]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.NullableConverter`1[[Microsoft.AspNetCore.Components.ComponentMarkerKey, Microsoft.AspNetCore.Components.Server]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.IListOfTConverter`2[[System.Collections.Generic.IList`1[[Microsoft.AspNetCore.Components.ComponentParameter, Microsoft.AspNetCore.Components.Server]], System.Private.CoreLib],[Microsoft.AspNetCore.Components.ComponentParameter, Microsoft.AspNetCore.Components.Server]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.ComponentEndMarker, Microsoft.AspNetCore.Components.Endpoints]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.NullableConverter`1[[Microsoft.AspNetCore.Components.ComponentMarker, Microsoft.AspNetCore.Components.Server]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.IEnumerableOfTConverter`2[[System.Collections.Generic.IEnumerable`1[[Microsoft.AspNetCore.Components.ComponentMarker, Microsoft.AspNetCore.Components.Server]], System.Private.CoreLib],[Microsoft.AspNetCore.Components.ComponentMarker, Microsoft.AspNetCore.Components.Server]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.EnumConverter`1[[Microsoft.AspNetCore.Components.RootComponentOperationType, Microsoft.AspNetCore.Components.Server]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.EnumConverter`1[[Microsoft.AspNetCore.Components.WebRendererId, Microsoft.AspNetCore.Components.Server]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.Web.JSComponentConfigurationStore+JSComponentParameter, Microsoft.AspNetCore.Components.Web]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ArrayConverter`2[[Microsoft.AspNetCore.Components.Web.JSComponentConfigurationStore+JSComponentParameter[], Microsoft.AspNetCore.Components.Web],[Microsoft.AspNetCore.Components.Web.JSComponentConfigurationStore+JSComponentParameter, Microsoft.AspNetCore.Components.Web]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[System.Collections.Generic.KeyValuePair`2[[System.String, System.Private.CoreLib],[System.Collections.Generic.List`1[[System.String, System.Private.CoreLib]], System.Private.CoreLib]], System.Private.CoreLib]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.SmallObjectWithParameterizedConstructorConverter`5[[System.Collections.Generic.KeyValuePair`2[[System.String, System.Private.CoreLib],[System.Collections.Generic.List`1[[System.String, System.Private.CoreLib]], System.Private.CoreLib]], System.Private.CoreLib],[System.String, System.Private.CoreLib],[System.Collections.Generic.List`1[[System.String, System.Private.CoreLib]], System.Private.CoreLib],[System.Object, System.Private.CoreLib],[System.Object, System.Private.CoreLib]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.IEnumerableOfTConverter`2[[System.Collections.Generic.IEnumerable`1[[System.Collections.Generic.KeyValuePair`2[[System.String, System.Private.CoreLib],[System.Collections.Generic.List`1[[System.String, System.Private.CoreLib]], System.Private.CoreLib]], System.Private.CoreLib]], System.Private.CoreLib],[System.Collections.Generic.KeyValuePair`2[[System.String, System.Private.CoreLib],[System.Collections.Generic.List`1[[System.String, System.Private.CoreLib]], System.Private.CoreLib]], System.Private.CoreLib]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ICollectionOfTConverter`2[[System.Collections.Generic.ICollection`1[[System.Collections.Generic.KeyValuePair`2[[System.String, System.Private.CoreLib],[System.Collections.Generic.List`1[[System.String, System.Private.CoreLib]], System.Private.CoreLib]], System.Private.CoreLib]], System.Private.CoreLib],[System.Collections.Generic.KeyValuePair`2[[System.String, System.Private.CoreLib],[System.Collections.Generic.List`1[[System.String, System.Private.CoreLib]], System.Private.CoreLib]], System.Private.CoreLib]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[System.Threading.Tasks.VoidTaskResult, System.Private.CoreLib]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.ObjectDefaultConverter`1[[Microsoft.AspNetCore.Components.NavigationOptions, Microsoft.AspNetCore.Components]]" Dynamic="Required All" />
      <Type Name="System.Text.Json.Serialization.Converters.IEnumerableOfTConverter`2[[System.Collections.Generic.IEnumerable`1[[System.Char, System.Private.CoreLib]], System.Private.CoreLib],[System.Char, System.Private.CoreLib]]" Dynamic="Required All" />
    </Assembly>
    <!-- Results of calls between pages and scripts. -->
    <Assembly Name="Microsoft.JSInterop">
      <Type Name="Microsoft.JSInterop.Infrastructure.TaskGenericsUtil+TcsResultSetter`1[[System.Boolean, System.Private.CoreLib]]" Dynamic="Required All" />
      <Type Name="Microsoft.JSInterop.Infrastructure.TaskGenericsUtil+TaskResultGetter`1[[System.Threading.Tasks.VoidTaskResult, System.Private.CoreLib]]" Dynamic="Required All" />
    </Assembly>
    <!-- Blazor creates the arguments of events without data. -->
    <Assembly Name="System.Private.CoreLib">
      <Type Name="System.EventArgs" Dynamic="Required All" />
    </Assembly>
    <!-- Blazor converts the text of a field to an enumeration. -->
    <Assembly Name="Microsoft.AspNetCore.Components">
      <Type Name="Microsoft.AspNetCore.Components.BindConverter">
        <Method Name="ConvertToEnum" Dynamic="Required"><GenericArgument Name="WebEtcd.Logic.Files.KeyFileFormat, WebEtcd.Logic" /></Method>
        <Method Name="ConvertToEnum" Dynamic="Required"><GenericArgument Name="WebEtcd.Dashboard.Pages.Keys.Detail.LeaseChange, WebEtcd.Dashboard" /></Method>
        <Method Name="ConvertToEnum" Dynamic="Required"><GenericArgument Name="WebEtcd.Dashboard.Pages.Transaction.TxnOpKind, WebEtcd.Dashboard" /></Method>
        <Method Name="ConvertToEnum" Dynamic="Required"><GenericArgument Name="WebEtcd.Dashboard.Pages.Transaction.TxnRelation, WebEtcd.Dashboard" /></Method>
        <Method Name="ConvertToEnum" Dynamic="Required"><GenericArgument Name="WebEtcd.Dashboard.Pages.Transaction.TxnTarget, WebEtcd.Dashboard" /></Method>
        <Method Name="ConvertToEnum" Dynamic="Required"><GenericArgument Name="WebEtcd.Shared.Protos.Permission+Types+Type, WebEtcd.Shared" /></Method>
      </Type>
    </Assembly>
  </Application>
</Directives>

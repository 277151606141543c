package kq.kafkatests;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static kq.kafkatests.StandIns.*;

import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.server.authorizer.*;
import org.mockito.invocation.InvocationOnMock;
import scala.Option;

/** Stand-ins for a server's ACLs and delegation tokens, which send requests to a broker. */
final class SecurityStandIns {
  static Option<Plugin<Authorizer>> authorizer(Supplier<Node> broker) {
    var authorizer = standIn(Authorizer.class, (method, call) -> switch (method) {
      case "acls" -> acls(broker.get(), call.getArgument(0));
      case "createAcls" -> call.<List<AclBinding>>getArgument(1).stream().map(acl -> completedFuture(create(broker.get(), acl))).toList();
      case "deleteAcls" -> call.<List<AclBindingFilter>>getArgument(1).stream().map(filter -> completedFuture(delete(broker.get(), filter))).toList();
      default -> UNKNOWN;
    });
    return Option.apply(Plugin.wrapInstance(authorizer, null, "authorizer.class.name"));
  }

  static List<AclBinding> acls(Node node, AclBindingFilter filter) {
    DescribeAclsResponseData response = node.send(new DescribeAclsRequest.Builder(filter).build().data());
    Errors.forCode(response.errorCode()).maybeThrow();
    return DescribeAclsResponse.aclBindings(response.resources());
  }

  private static AclCreateResult create(Node node, AclBinding acl) {
    CreateAclsResponseData response = node.send(new CreateAclsRequestData().setCreations(List.of(CreateAclsRequest.aclCreation(acl))));
    Errors.forCode(response.results().get(0).errorCode()).maybeThrow();
    return AclCreateResult.SUCCESS;
  }

  private static AclDeleteResult delete(Node node, AclBindingFilter filter) {
    DeleteAclsResponseData response = node.send(new DeleteAclsRequestData().setFilters(List.of(DeleteAclsRequest.deleteAclsFilter(filter))));
    var result = response.filterResults().get(0);
    Errors.forCode(result.errorCode()).maybeThrow();
    return new AclDeleteResult(result.matchingAcls().stream().map(DeleteAclsResponse::aclBinding).map(AclDeleteResult.AclBindingDeleteResult::new).toList());
  }

  static Object tokenCache(Node node, InvocationOnMock call) {
    return with(call, "tokens", (m, inner) -> {
      DescribeDelegationTokenResponseData response = node.send(new DescribeDelegationTokenRequestData().setOwners(null));
      return new DescribeDelegationTokenResponse(response).tokens().stream().map(DelegationToken::tokenInfo).toList();
    });
  }
}
